using Gantry.Ingress.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.ResponseCompression;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gantry.Ingress.Forwarding;

/// <summary>Compresses text responses with Brotli or gzip, unless the service has done so.</summary>
internal sealed class ResponseCompressor()
    : ResponseCompressionProvider(
        new ServiceCollection().AddLogging().BuildServiceProvider(),
        Options.Create(CreateOptions())
    )
{
    /// <summary>
    /// Smaller responses are not compressed, because they fit into one packet. Traefik uses the same limit.
    /// </summary>
    private const int MinBytes = 1024;

    /// <summary>Compresses what <paramref name="respond"/> writes, and returns its result.</summary>
    public async Task<DirectResponse?> RunAsync(HttpContext http, Func<Task<DirectResponse?>> respond)
    {
        DirectResponse? rejection = null;
        await new ResponseCompressionMiddleware(
            async context =>
            {
                context.Features.GetRequiredFeature<IHttpResponseBodyFeature>().DisableBuffering();
                rejection = await respond();
            },
            this
        ).Invoke(http);
        return rejection;
    }

    public override bool ShouldCompressResponse(HttpContext context) =>
        context.Response is { StatusCode: >= 200 and not (204 or 304), ContentLength: null or >= MinBytes }
        && base.ShouldCompressResponse(context);

    private static ResponseCompressionOptions CreateOptions() =>
        new()
        {
            EnableForHttps = true,
            MimeTypes = [.. ResponseCompressionDefaults.MimeTypes, "text/*", "image/svg+xml"],
            ExcludedMimeTypes = ["text/event-stream"],
            Providers =
            {
                new BrotliCompressionProvider(new BrotliCompressionProviderOptions()),
                new GzipCompressionProvider(new GzipCompressionProviderOptions()),
            },
        };
}
