"""A shop in Django with PostgreSQL: sessions in the database, CSRF tokens, forms, and a little JSON.

gunicorn serves `shop:application`, and `python3 shop.py` creates the tables. PGHOST and PGDATABASE name the database.
"""
import os
import secrets
import time
import uuid

import django
from django.conf import settings

TEMPLATES = {
    'base': """<!doctype html><html lang="en"><title>Corner shop</title>
<script nonce="{{ request.nonce }}" src="/static/shop.js"></script>
<nav><a href="/">Home</a> {% if user.is_authenticated %}<a href="/people/{{ user }}">{{ user }}</a>{% endif %}</nav>
{% for message in messages %}<p class="message">{{ message }}</p>{% endfor %}
<main>{% block main %}{% endblock %}</main>
<footer>Served at {% now "H:i:s" %}, trace {{ request.trace }}</footer></html>""",
    'home': """<ul>{% for product in products %}
<li><a href="/products/{{ product.id }}">{{ product.name }}</a> for {{ product.cents }} cents</li>{% endfor %}</ul>""",
    'login': """<form method="post">{% csrf_token %}{{ form.non_field_errors }}
<input name="username"><input name="password" type="password"><button>Log in</button></form>""",
    'product': """<h1>{{ product.name }}</h1><p>Price: {{ product.cents }}</p><p>In stock: {{ product.stock }}</p>
<form method="post" action="/cart/add">{% csrf_token %}<input name="quantity" value="1"></form>
{% for review in reviews %}<blockquote>{{ review.text }} <cite>{{ review.user }}</cite></blockquote>{% endfor %}""",
    'cart': """<table>{% for product, quantity in lines %}<tr><td>{{ product.name }}</td><td>{{ quantity }}</td></tr>
{% endfor %}</table><p>Total: {{ total }}</p><form method="post" action="/checkout">{% csrf_token %}</form>""",
    'order': """<h1>Order {{ order.id }}</h1><p>Reference {{ order.reference }}</p>
<p>Paid {{ order.cents }} cents on {{ order.created|date:"c" }}</p>""",
    'person': """<h1>{{ user.email }}</h1>{% for order in orders %}
<p><a href="/orders/{{ order.id }}">#{{ order.id }}</a> costs {{ order.cents }}</p>{% endfor %}""",
}
PAGES = {name: text if name == 'base' else '{% extends "base" %}{% block main %}' + text + '{% endblock %}'
         for name, text in TEMPLATES.items()}

settings.configure(
    SECRET_KEY='only-for-tests', ALLOWED_HOSTS=['*'], ROOT_URLCONF=__name__, USE_TZ=True, TIME_ZONE='UTC',
    USE_I18N=False, LOGIN_URL='/login', LOGIN_REDIRECT_URL='/', DEFAULT_AUTO_FIELD='django.db.models.AutoField',
    SESSION_COOKIE_HTTPONLY=True,
    # A real hasher would take most of the CPU time.
    PASSWORD_HASHERS=['django.contrib.auth.hashers.MD5PasswordHasher'],
    INSTALLED_APPS=['django.contrib.auth', 'django.contrib.contenttypes', 'django.contrib.sessions'],
    DATABASES={'default': {
        'ENGINE': 'django.db.backends.postgresql', 'NAME': os.environ['PGDATABASE'], 'CONN_MAX_AGE': None,
    }},
    MIDDLEWARE=[
        'django.middleware.security.SecurityMiddleware',
        'django.contrib.sessions.middleware.SessionMiddleware',
        'django.middleware.csrf.CsrfViewMiddleware',
        'django.contrib.auth.middleware.AuthenticationMiddleware',
        'django.contrib.messages.middleware.MessageMiddleware',
        'django.middleware.clickjacking.XFrameOptionsMiddleware',
        f'{__name__}.tracing',
    ],
    TEMPLATES=[{'BACKEND': 'django.template.backends.django.DjangoTemplates', 'OPTIONS': {
        'loaders': [('django.template.loaders.cached.Loader', [('django.template.loaders.locmem.Loader', PAGES)])],
        'context_processors': [
            'django.template.context_processors.request', 'django.contrib.auth.context_processors.auth',
            'django.contrib.messages.context_processors.messages',
        ],
    }}],
)
django.setup()

from django.contrib import messages
from django.contrib.auth.decorators import login_required
from django.contrib.auth.models import User
from django.contrib.auth.views import LoginView, LogoutView
from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.db import connection, models, transaction
from django.http import HttpResponse, JsonResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import path


class Row(models.Model):
    class Meta:
        abstract = True
        app_label = 'shop'


class Product(Row):
    name = models.TextField()
    cents = models.IntegerField()
    stock = models.IntegerField()


class Review(Row):
    product = models.ForeignKey(Product, models.CASCADE)
    user = models.ForeignKey(User, models.CASCADE)
    text = models.TextField()


class Order(Row):
    user = models.ForeignKey(User, models.CASCADE)
    reference = models.UUIDField(default=uuid.uuid4)
    cents = models.IntegerField()
    created = models.DateTimeField(auto_now_add=True)


def tracing(get_response):
    def middleware(request):
        request.nonce, request.trace = secrets.token_urlsafe(16), secrets.token_hex(4)
        response = get_response(request)
        response['Content-Security-Policy'] = f"default-src 'self'; script-src 'nonce-{request.nonce}'"
        return response
    return middleware


def home(request):
    return render(request, 'home', {'products': Product.objects.order_by('name')[:8]})


def product(request, number):
    reviews = Review.objects.filter(product=number).select_related('user').order_by('-id')[:3]
    return render(request, 'product', {'product': get_object_or_404(Product, id=number), 'reviews': reviews})


@login_required
def review(request, number):
    Review.objects.create(product_id=number, user=request.user, text=request.POST['text'])
    return redirect(f'/products/{number}')


def search(request):
    start = time.monotonic()
    found = list(Product.objects.filter(name__icontains=request.GET['q']).order_by('id').values('id', 'name', 'cents'))
    return JsonResponse({'products': found, 'took_ms': round(1000 * (time.monotonic() - start), 2)})


def lines_of(request):
    chosen = request.session.get('cart', {})
    return [(one, chosen[str(one.id)]) for one in Product.objects.filter(id__in=chosen).order_by('id')]


def total_of(lines):
    total = sum(one.cents * quantity for one, quantity in lines)
    return total if total >= 3000 else total + 490


def add(request):
    request.session['cart'] = {**request.session.get('cart', {}), request.POST['product']: int(request.POST['quantity'])}
    messages.success(request, 'Added to your cart.')
    return redirect('/cart')


def cart(request):
    lines = lines_of(request)
    return render(request, 'cart', {'lines': lines, 'total': total_of(lines)})


@login_required
@transaction.atomic
def checkout(request):
    lines = lines_of(request)
    placed = Order.objects.create(user=request.user, cents=total_of(lines))
    # The payment takes its time, so orders end in another order than they got their IDs.
    time.sleep(0.02 if request.user.id % 2 else 0)
    for one, quantity in lines:
        Product.objects.filter(id=one.id).update(stock=models.F('stock') - quantity)
    request.session['cart'] = {}
    return redirect(f'/orders/{placed.id}')


@login_required
def order(request, number):
    return render(request, 'order', {'order': get_object_or_404(Order, id=number, user=request.user)})


@login_required
def person(request, name):
    if name != request.user.username:
        return HttpResponse('This is not your page.', status=403)
    return render(request, 'person', {'orders': Order.objects.filter(user=request.user).order_by('-id')[:5]})


urlpatterns = [
    path('', home), path('healthz', lambda request: HttpResponse('ok')), path('api/search', search),
    path('login', LoginView.as_view(template_name='login')), path('logout', LogoutView.as_view(next_page='/')),
    path('products/<int:number>', product), path('products/<int:number>/reviews', review),
    path('cart', cart), path('cart/add', add), path('checkout', checkout),
    path('orders/<int:number>', order), path('people/<name>', person),
]
application = get_wsgi_application()

if __name__ == '__main__':
    call_command('migrate', verbosity=0)
    with connection.schema_editor() as editor:
        for model in Product, Review, Order:
            editor.create_model(model)
    names = [f'{colour} {thing}' for thing in ('kettle', 'lamp', 'mug', 'chair') for colour in ('Red', 'Blue', 'Green')]
    for at, name in enumerate(names):
        Product.objects.create(name=name, cents=495 + 170 * at, stock=5000)
    for name in 'alice bobsmith carol david erin frank grace heidi'.split():
        Order.objects.create(user=User.objects.create_user(name, f'{name}@example.com', 'secret'), cents=1000)
