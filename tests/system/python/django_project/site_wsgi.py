"""A web service that has used the log before a preloading server forks."""

from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, HttpResponse
from django.urls import path

from shop.tasks import add


def enqueue(request: HttpRequest, number: int) -> HttpResponse:
    return HttpResponse(add.enqueue(number, 1).id)


def application_with_open_log() -> object:
    application = get_wsgi_application()
    add.enqueue(0, 0)
    return application


urlpatterns = [path("add/<int:number>", enqueue)]
