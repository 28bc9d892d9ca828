using System.Net;
using System.Text;
using Gantry.Hosting;
using Gantry.Testing;
using Microsoft.AspNetCore.Http;

namespace Gantry.UnitTests.Nodes;

/// <summary>S42 and S43: tests the response headers of the web UI.</summary>
[Trait(Tier.Name, Tier.System)]
public sealed class WebUiFileServerTests
{
    [Theory]
    [InlineData("/")]
    [InlineData("/stacks/shop")]
    [InlineData("/nodes/one.example.com")]
    public async Task A_page_allows_only_its_own_scripts_and_cannot_be_framed(string path)
    {
        var http = new DefaultHttpContext
        {
            Request =
            {
                Method = "GET",
                Path = path,
                Headers = { Origin = "https://evil.test", Accept = "text/html,*/*" },
            },
            Connection = { LocalIpAddress = IPAddress.Loopback },
        };

        await WebUiFileServer.InvokeAsync(http, _ => throw new InvalidOperationException("This is a page."));

        var headers = http.Response.Headers;
        var policy = $"{headers.ContentSecurityPolicy}".Split("; ");
        Assert.Contains("default-src 'self'", policy);
        Assert.Contains("script-src 'self' 'wasm-unsafe-eval'", policy);
        Assert.Contains("frame-ancestors 'none'", policy);
        Assert.DoesNotContain(policy, directive => directive.Contains("unsafe-inline", StringComparison.Ordinal));
        Assert.StartsWith("text/html", http.Response.ContentType, StringComparison.Ordinal);
        Assert.Equal("nosniff", headers.XContentTypeOptions);
        Assert.False(headers.ContainsKey("Access-Control-Allow-Origin"));
    }

    [Fact]
    public async Task The_page_shell_shows_immediately_and_files_are_compressed_and_cached()
    {
        var shell = Encoding.UTF8.GetString(((MemoryStream)(await GetAsync("/")).Body).ToArray());
        Assert.Contains("<nav class=\"rail\">", shell, StringComparison.Ordinal);

        var (plain, compressed) = (
            await GetAsync("/app.css"),
            await GetAsync("/app.css", h => h.AcceptEncoding = "gzip, br")
        );
        Assert.Equal("br", compressed.Headers.ContentEncoding);
        Assert.InRange(compressed.Body.Length, 1, plain.Body.Length / 2);
        Assert.Equal(
            StatusCodes.Status304NotModified,
            (await GetAsync("/app.css", h => h.IfNoneMatch = plain.Headers.ETag)).StatusCode
        );

        var runtime = typeof(WebUiFileServer)
            .Assembly.GetManifestResourceNames()
            .First(n => n.EndsWith(".wasm.br", StringComparison.Ordinal));
        Assert.Contains(
            "immutable",
            $"{(await GetAsync(runtime["page".Length..^".br".Length])).Headers.CacheControl}",
            StringComparison.Ordinal
        );

        static async Task<HttpResponse> GetAsync(string path, Action<IHeaderDictionary>? ask = null)
        {
            var http = new DefaultHttpContext
            {
                Request = { Method = "GET", Path = path },
                Response = { Body = new MemoryStream() },
                Connection = { LocalIpAddress = IPAddress.Loopback },
            };
            ask?.Invoke(http.Request.Headers);
            await WebUiFileServer.InvokeAsync(http, _ => throw new InvalidOperationException($"{path} is not served."));
            return http.Response;
        }
    }
}
