using System.Net;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Access.Users;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Users;
using Gantry.UnitTests.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Manager.Features.Access.Users;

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

    [Fact]
    public async Task The_stream_of_a_stack_role_outlasts_the_revocation_of_another_user()
    {
        using var kept = await WatchAsync("ada");
        using var revoked = await WatchAsync("bob");

        // The second stream ends at a check of its access, which the first has passed by then.
        (await _rig.SendAsync(HttpMethod.Delete, "/v1/users/bob")).EnsureSuccessStatusCode().Dispose();
        await Assert
            .ThrowsAnyAsync<IOException>(() => revoked.ReadToEndAsync(Ct))
            .WaitAsync(TimeSpan.FromSeconds(30), Ct);
        (await _rig.DeployAsync("shop", "services: {web: {image: a}}")).EnsureSuccessStatusCode().Dispose();

        string? line;
        do line = await kept.ReadLineAsync(Ct);
        while (line?.Contains(EventType.StackDeployed, StringComparison.Ordinal) is false);
        Assert.NotNull(line);

        async Task<StreamReader> WatchAsync(string user)
        {
            var token = await UserTests.CreateTokenAsync(_rig, user, "viewer:shop");
            var response = await _rig.SendAsync(
                HttpMethod.Get,
                "/v1/events?watch=true",
                null,
                ("Authorization", token)
            );
            return new StreamReader(await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(Ct));
        }
    }

    [Theory]
    [InlineData("GET", "/v1/nodes", HttpStatusCode.OK)]
    [InlineData("DELETE", "/v1/users/ada", HttpStatusCode.BadRequest)]
    public async Task A_change_that_would_ignore_If_None_Match_is_refused_but_a_read_is_not(
        string method,
        string path,
        HttpStatusCode expected
    )
    {
        await UserTests.CreateTokenAsync(_rig, "ada", "viewer");

        using var response = await _rig.SendAsync(new HttpMethod(method), path, null, ("If-None-Match", "*"));

        Assert.Equal(expected, response.StatusCode);
        Assert.NotNull(_rig.Store.Current.FindUser("ada"));
    }

    [Fact]
    public async Task The_registry_accepts_the_query_parameters_that_a_Docker_client_adds()
    {
        using var response = await _rig.SendAsync(HttpMethod.Get, "/v2/?ns=docker.io");

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task A_stranger_is_asked_to_create_the_first_user_only_while_there_is_none()
    {
        using var before = await _rig.SendAsync(HttpMethod.Get, "/v1/me", null, ("Authorization", "Bearer wrong"));
        await UserTests.CreateTokenAsync(_rig, "ada", "admin");
        using var after = await _rig.SendAsync(HttpMethod.Get, "/v1/me", null, ("Authorization", "Bearer wrong"));

        Assert.True(before.Headers.Contains(LoginRequest.FirstUserHeader));
        Assert.False(after.Headers.Contains(LoginRequest.FirstUserHeader));
    }
}
