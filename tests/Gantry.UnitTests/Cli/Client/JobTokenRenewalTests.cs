using System.Buffers.Text;
using System.Text;
using Gantry.Testing;
using Gantry.Testing.Cli;
using Microsoft.AspNetCore.Http;

namespace Gantry.UnitTests.Cli.Client;

/// <summary>The tokens of GitHub Actions last five minutes, and a deploy can take longer.</summary>
public sealed class JobTokenRenewalTests
{
    private const string GitHub = "https://token.actions.githubusercontent.com";

    [Theory]
    [InlineData(GitHub, 0, 200, false)]
    [InlineData(GitHub, 2, 200, true)]
    [InlineData(GitHub, 7, 200, true)]
    [InlineData(GitHub, 2, 503, false)]
    [InlineData("https://id.example.com", 2, 200, false)]
    public async Task A_request_gets_a_new_token_of_the_same_issuer_before_the_old_one_expires(
        string issuer,
        int minutes,
        int status,
        bool isRenewed
    )
    {
        await using var server = new ScriptedServer();
        server.Json("GET /v1/nodes", """{"items": []}""");
        var cli = new CliRun(server);
        await using var actions = await LoopbackServer.StartAsync(http =>
        {
            var isOfJob =
                http.Request.Headers.Authorization == "Bearer of-the-job" && http.Request.Query["api-version"] == "2.0";
            http.Response.StatusCode = isOfJob ? status : StatusCodes.Status401Unauthorized;
            var token = CreateToken(GitHub, $"{http.Request.Query["audience"]}");
            return http.Response.WriteAsync($$"""{"value": "{{token}}"}""", http.RequestAborted);
        });
        var first = CreateToken(issuer, "gantry&shop");
        cli["GANTRY_TOKEN"] = first;
        cli["ACTIONS_ID_TOKEN_REQUEST_URL"] = $"{actions.Url}/token?api-version=2.0";
        cli["ACTIONS_ID_TOKEN_REQUEST_TOKEN"] = "of-the-job";
        cli.Time.Advance(TimeSpan.FromMinutes(minutes));

        await cli.RunAsync("node", "ls");

        var expected = isRenewed ? CreateToken(GitHub, "gantry&shop") : first;
        Assert.Equal($"Bearer {expected}", server.Requests[0].Headers["Authorization"]);

        string CreateToken(string by, string audience)
        {
            var expiry = cli.Time.GetUtcNow().AddMinutes(5).ToUnixTimeSeconds();
            var claims = $$"""{"iss": "{{by}}", "sub": "repo:acme/shop", "aud": "{{audience}}", "exp": {{expiry}}}""";
            return $"eyJhbGciOiJSUzI1NiJ9.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims))}.c2ln";
        }
    }
}
