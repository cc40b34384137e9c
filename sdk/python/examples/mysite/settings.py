ALLOWED_HOSTS = ["localhost"]
ROOT_URLCONF = "mysite.urls"

MIDDLEWARE = [
    "django.middleware.security.SecurityMiddleware",
    "django.middleware.common.CommonMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
]

MIDDLEWARE += ["janua.django.JanuaMiddleware"]
