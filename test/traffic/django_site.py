"""A site with the settings that Django's deployment checklist asks for. test/django.test.ts runs it in gunicorn."""
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import JsonResponse
from django.middleware.csrf import get_token
from django.urls import path

settings.configure(
    DEBUG=False,
    SECRET_KEY='only for this test',
    ROOT_URLCONF=__name__,
    ALLOWED_HOSTS=['shop.test'],
    SECURE_SSL_REDIRECT=True,
    SECURE_PROXY_SSL_HEADER=('HTTP_X_FORWARDED_PROTO', 'https'),
    CSRF_COOKIE_SECURE=True,
    MIDDLEWARE=[
        'django.middleware.security.SecurityMiddleware',
        'django.middleware.common.CommonMiddleware',
        'django.middleware.csrf.CsrfViewMiddleware',
    ],
)


def page(request):
    return JsonResponse({
        'url': request.build_absolute_uri(),
        'client': request.headers.get('X-Forwarded-For'),
        'token': get_token(request),
        'ordered': request.POST.get('item'),
    })


urlpatterns = [path('', page), path('healthz', lambda request: JsonResponse({}))]
application = get_wsgi_application()
