apiVersion: v2
name: janua
description: A replicated identity server
version: 0.5.0-dev
appVersion: 0.5.0-dev
