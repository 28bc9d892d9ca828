using System.Net;
using Gantry.Roles;
using Microsoft.AspNetCore.Http;

namespace Gantry.Tests.Roles;

/// <summary>S42 and S43: what browsers are told about the web UI.</summary>
public sealed class WebUiFileServerTests
{
    [Theory]
    [InlineData("/")]
    [InlineData("/stacks/shop")]
    [InlineData("/nodes/one.example.com")]
    public async Task A_page_runs_only_our_scripts_and_stands_in_no_other_page(string path)
    {
        var http = new DefaultHttpContext { Request = { Method = "GET", Path = path, Headers = { Origin = "https://evil.test", Accept = "text/html,*/*" } }, Connection = { LocalIpAddress = IPAddress.Loopback } };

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
}
