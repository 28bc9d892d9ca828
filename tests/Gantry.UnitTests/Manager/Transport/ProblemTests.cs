using System.Net;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Gantry.UnitTests.Manager.Transport;

public sealed class ProblemTests
{
    [Theory]
    [InlineData("GET", "/v1/nothing", null, 404, "not_found")]
    [InlineData("PATCH", "/v1/stacks/shop", null, 405, "invalid_request")]
    [InlineData("GET", "/v1/stacks/shop", null, 404, "not_found")]
    [InlineData("GET", "/v1/services/web", null, 404, "not_found")]
    [InlineData("PUT", "/v1/stacks/shop", "", 400, "invalid_request")]
    [InlineData("GET", "/v1/tasks?all=maybe", null, 400, "invalid_request")]
    [InlineData("GET", "/v1/events?limit=-1", null, 400, "invalid_request")]
    [InlineData("GET", "/v1/events?since=yesterday", null, 400, "invalid_request")]
    [InlineData("GET", "/v1/stacks?watch=true&since=99.1", null, 410, "revision_gone")]
    [InlineData("GET", "/v1/stacks?token=secret", null, 401, "unauthorized")]
    [InlineData("POST", "/v1/nodes/n1/update", """{"availability":"asleep"}""", 422, "refused")]
    [InlineData("GET", "/v1/tasks/zzz/exec", null, 404, "not_found")]
    public async Task All_errors_use_the_same_problem_format(
        string method,
        string path,
        string? body,
        int status,
        string code
    )
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.SendAsync(new HttpMethod(method), path, body);

        Assert.Equal("application/problem+json", response.Content.Headers.ContentType?.MediaType);
        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        Assert.Equal((status, status, code), ((int)response.StatusCode, problem.Status, problem.Code));
    }

    [Theory]
    [InlineData("{")]
    [InlineData("[]")]
    [InlineData("{}")]
    [InlineData("null")]
    [InlineData("""{"replicas":"three"}""")]
    [InlineData("""{"replicas":99999999999}""")]
    public async Task An_invalid_body_is_a_bad_request_without_a_stack_trace(string body)
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("shop", "services: {web: {image: web:1}}")).Dispose();
        await rig.WhenInServiceAsync("shop", 1);

        using var response = await rig.SendAsync(HttpMethod.Post, "/v1/services/web/scale", body);

        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        Assert.Equal((400, "invalid_request"), (problem.Status, problem.Code));
        Assert.DoesNotContain("   at ", problem.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("System.", problem.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("Gantry.", problem.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_body_that_is_too_large_is_refused(bool saysItsLength)
    {
        await using var rig = await ApiRig.StartAsync();
        using var request = new HttpRequestMessage(HttpMethod.Put, "/v1/stacks/shop")
        {
            Content = new ByteArrayContent(new byte[(16 << 20) + 1]),
        };
        request.Headers.TransferEncodingChunked = !saysItsLength;
        request.Headers.ExpectContinue = true;

        using var response = await rig.Http.SendAsync(request, TestContext.Current.CancellationToken);

        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, response.StatusCode);
        Assert.Equal("too_large", (await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem)).Code);
    }

    [Theory]
    [InlineData("/v1/login")]
    [InlineData("/v1/link/join")]
    public async Task An_unauthenticated_client_cannot_exhaust_memory(string path)
    {
        await using var rig = await ApiRig.StartAsync();

        // The server refuses the length, and does not wait for a body.
        var response = await rig.SendRawAsync(
            $"POST {path} HTTP/1.1\r\nHost: localhost\r\nX-Caller: nobody\r\nContent-Length: 65537\r\nConnection: close\r\n\r\n"
        );

        Assert.StartsWith("HTTP/1.1 413", response, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_ambiguous_name_is_answered_with_both_matches()
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("one", "services: {web: {image: web:1}}")).Dispose();
        (await rig.DeployAsync("two", "services: {web: {image: web:1}}")).Dispose();
        await rig.WaitUntilAsync(state => state.Services.Count() == 2);

        using var response = await rig.SendAsync(HttpMethod.Get, "/v1/services/web");

        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        Assert.Equal((409, "ambiguous_name"), (problem.Status, problem.Code));
        Assert.Contains("one_web, two_web", problem.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_route_answers_without_credentials()
    {
        await using var rig = await ApiRig.StartAsync();
        var routes = Routes(rig.App, AccessLevel.Public).ToList();
        Assert.True(routes.Count >= 34, $"{routes.Count} routes");

        foreach (var (method, path) in routes)
        {
            using var response = await rig.SendAsync(method, path, "{}", ("X-Caller", "nobody"));
            Assert.True(
                response.StatusCode == HttpStatusCode.Unauthorized,
                $"{method} {path} answered {(int)response.StatusCode}"
            );
            Assert.Equal(
                path.StartsWith("/v2", StringComparison.Ordinal) ? "Basic realm=\"gantry\"" : "Bearer",
                response.Headers.WwwAuthenticate.ToString()
            );
        }
    }

    [Fact]
    public async Task A_reader_may_read_and_no_more()
    {
        await using var rig = await ApiRig.StartAsync();
        rig.Rights = AccessLevel.Read;

        foreach (var (method, path) in Routes(rig.App, AccessLevel.Read))
        {
            using var response = await rig.SendAsync(method, path, "{}");
            Assert.True(
                response.StatusCode == HttpStatusCode.Forbidden,
                $"{method} {path} answered {(int)response.StatusCode}"
            );
        }

        using var list = await rig.SendAsync(HttpMethod.Get, "/v1/stacks");
        Assert.Equal(HttpStatusCode.OK, list.StatusCode);
    }

    [Fact]
    public async Task A_route_without_an_access_policy_is_not_served()
    {
        await using var app = WebApplication.CreateSlimBuilder().Build();
        app.MapGet("/v1/secret", (RequestDelegate)(_ => Task.CompletedTask));

        Assert.Throws<InvalidOperationException>(() => RouteMetadata.RequireOnAllRoutes(app));
    }

    private static IEnumerable<(HttpMethod Method, string Path)> Routes(WebApplication app, AccessLevel above) =>
        from endpoint in ((IEndpointRouteBuilder)app).DataSources.SelectMany(s => s.Endpoints).OfType<RouteEndpoint>()
        from method in endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods
        where method != HttpMethods.Connect && endpoint.Metadata.GetRequiredMetadata<RouteMetadata>().Access > above
        select (
            new HttpMethod(method),
            string.Join('/', endpoint.RoutePattern.RawText!.Split('/').Select(s => s.StartsWith('{') ? "any" : s))
        );
}
