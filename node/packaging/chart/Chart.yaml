apiVersion: v2
name: janua
description: A replicated identity server
version: 0.4.0
appVersion: 0.4.0
