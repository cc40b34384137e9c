"""Parts of the login of web applications that need no request to Janua."""
