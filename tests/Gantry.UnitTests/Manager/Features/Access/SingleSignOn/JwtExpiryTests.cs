using System.Buffers.Text;
using System.Security.Cryptography;
using Gantry.Client.Routes;
using Gantry.Manager.Features.Access.SingleSignOn;
using Gantry.Manager.Features.Access.Users;
using Gantry.Model.Users;
using Gantry.Testing;
using Gantry.UnitTests.Manager.Transport;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Gantry.UnitTests.Manager.Features.Access.SingleSignOn;

/// <summary>What becomes of an open request of a CI job when its token expires.</summary>
public sealed class JwtExpiryTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_an_upload_outlasts_its_token_and_it_ends_with_the_trust(bool isUpload)
    {
        var ct = TestContext.Current.CancellationToken;
        using var key = RSA.Create(2048);
        await using var issuer = await LoopbackServer.StartAsync(request => DescribeIssuerAsync(request, key));
        await using var rig = await ApiRig.StartAsync();
        var time = new ManualTime(TimeProvider.System.GetUtcNow());
        var rule = new TrustRule(issuer.Url, "gantry", new Dictionary<string, string> { ["repository"] = "acme/shop" });
        var user = new User("ci", [], time.GetUtcNow()) { TrustRules = [rule] };
        await rig.Store.UpdateAsync(tx => tx.Put(user), ct);
        var token = new JsonWebTokenHandler().CreateToken(
            new SecurityTokenDescriptor
            {
                Issuer = issuer.Url,
                Audience = "gantry",
                Claims = new Dictionary<string, object> { ["repository"] = "acme/shop" },
                Expires = time.GetUtcNow().AddMinutes(5).UtcDateTime,
                SigningCredentials = new(new RsaSecurityKey(key) { KeyId = "one" }, SecurityAlgorithms.RsaSha256),
            }
        );
        var path = isUpload ? ImageApi.Upload.Path : ImageApi.Export.Path;
        var endpoints = ((IEndpointRouteBuilder)rig.App).DataSources.SelectMany(source => source.Endpoints);
        var http = new DefaultHttpContext { Request = { Headers = { Authorization = $"Bearer {token}" } } };
        http.SetEndpoint(endpoints.OfType<RouteEndpoint>().Single(endpoint => endpoint.RoutePattern.RawText == path));
        using var jwts = new JwtAuthenticator(
            rig.Store,
            rig.App.Services.GetRequiredService<DeniedRequestRecorder>(),
            time
        );
        await jwts.InvokeAsync(http, _ => Task.CompletedTask);
        var isEnded = http.Features.Get<AuthenticatedCaller>()!.HasLostAccess!;

        time.Advance(TimeSpan.FromMinutes(7));

        Assert.Equal(!isUpload, isEnded());
        await rig.Store.UpdateAsync(tx => tx.Put(user with { TrustRules = [] }), ct);
        Assert.True(isEnded());
    }

    // One document is both the issuer's configuration and its list of keys.
    private static Task DescribeIssuerAsync(HttpContext http, RSA key)
    {
        var url = $"http://{http.Request.Host}";
        var modulus = Base64Url.EncodeToString(key.ExportParameters(false).Modulus);
        return http.Response.WriteAsync(
            $$"""{"issuer": "{{url}}", "jwks_uri": "{{url}}/keys", "keys": [{"kty": "RSA", "kid": "one", "n": "{{modulus}}", "e": "AQAB"}]}""",
            http.RequestAborted
        );
    }
}
