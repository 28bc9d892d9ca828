using System.Net;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Users;
using Gantry.Model.Events;
using Gantry.Model.Users;
using Gantry.UnitTests.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Manager.Features.Users;

public sealed class RouteAccessCheckTests : IAsyncLifetime
{
    private ApiRig _rig = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private CredentialOperations Credentials => _rig.App.Services.GetRequiredService<CredentialOperations>();

    public async ValueTask InitializeAsync() => _rig = await ApiRig.StartAsync();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData("admin:shop", "DELETE", "/v1/certificates/shop")]
    [InlineData("admin:shop", "GET", "/v1/users?stack=shop")]
    [InlineData("admin:shop", "DELETE", "/v1/nodes/n1?stack=shop")]
    [InlineData("viewer:shop", "GET", "/v1/images/upload")]
    public async Task A_role_in_one_stack_opens_no_route_beyond_it(string role, string method, string path)
    {
        var token = await UserTests.CreateTokenAsync(_rig, "ada", role);

        using var response = await _rig.SendAsync(new HttpMethod(method), path, null, ("Authorization", token));

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
    }

    [Fact]
    public async Task A_node_cannot_use_the_control_API_even_for_itself()
    {
        (_rig.Rights, _rig.Node) = (AccessLevel.Node, _rig.Store.Current.FindNode("n1")!.Id);

        using var response = await _rig.SendAsync(HttpMethod.Get, $"/v1/nodes/{_rig.Node}");

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
    }

    [Theory]
    [InlineData("/v1/users", "")]
    [InlineData(
        "/v1/nodes",
        "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
    )]
    public async Task Another_website_gets_neither_an_administrators_read_nor_a_WebSocket(string path, string headers)
    {
        await UserTests.CreateTokenAsync(_rig, "ada", "admin");
        var (_, session) = await Credentials.LogInAsync(new Actor("ada"), CredentialKind.Session, "browser", null, Ct);

        var answer = await _rig.SendRawAsync(
            $"GET {path} HTTP/1.1\r\nHost: localhost\r\nCookie: {SessionCookie.Name}={session}\r\nOrigin: https://other.example\r\n{headers}\r\n"
                + "GET /v1/me HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
        );

        Assert.StartsWith("HTTP/1.1 403 ", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_revocation_of_the_admin_token_ends_its_streams_and_its_listing()
    {
        var token = _rig.App.Services.GetRequiredService<AdminToken>().UnsavedToken;
        using var stream = await _rig.SendAsync(
            HttpMethod.Get,
            "/v1/events?watch=true",
            null,
            ("Authorization", $"Bearer {token}")
        );
        var events = await stream.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(Ct);
        Assert.Null(AdminCredential.Find(_rig.Store.Current, default));

        await Credentials.RevokeAsync(AdminCredential.GetId(_rig.Store.Current), new(new Actor("local")), Ct);

        Assert.Empty(AdminCredential.ListWithOthers(_rig.Store.Current));
        await Assert
            .ThrowsAnyAsync<IOException>(() => events.CopyToAsync(Stream.Null, Ct))
            .WaitAsync(TimeSpan.FromSeconds(30), Ct);
    }
}
