namespace Gantry.Ingress.Connections;

/// <summary>Tells <see cref="Http1RequestStream"/> where each request begins.</summary>
internal sealed class RequestStartHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    // The method is async so that the mark ends with it.
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        Http1RequestStream.BeginRequest();
        return await base.SendAsync(request, cancellationToken);
    }
}
