apiVersion: v2
name: janua
description: A replicated identity server
version: 0.2.0
appVersion: 0.2.0
