apiVersion: v2
name: janua
description: A replicated identity server
version: 0.3.0
appVersion: 0.3.0
