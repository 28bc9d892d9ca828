using System.Net;
using Gantry.Manager.Features.Access.Users;
using Gantry.Model.Events;
using Gantry.Model.Users;
using Gantry.UnitTests.Manager.Transport;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Manager.Features.Access.Users;

public sealed class RequestAuthenticatorTests
{
    [Theory]
    [InlineData(true, "nothing", "local")]
    [InlineData(true, "token", "vera")]
    [InlineData(true, "empty password", null)]
    [InlineData(false, "nothing", null)]
    [InlineData(false, "token", "vera")]
    [InlineData(false, "cookie", "vera")]
    public async Task Only_a_request_on_the_socket_without_a_token_is_from_the_local_administrator(
        bool isOnSocket,
        string sent,
        string? expected
    )
    {
        await using var rig = await ApiRig.StartAsync();
        var token = await UserTests.CreateTokenAsync(rig, "vera", "viewer");
        var (_, session) = await rig
            .App.Services.GetRequiredService<CredentialOperations>()
            .LogInAsync(
                new Actor("vera"),
                CredentialKind.Session,
                "browser",
                null,
                TestContext.Current.CancellationToken
            );
        var http = new DefaultHttpContext();
        http.Connection.LocalIpAddress = isOnSocket ? null : IPAddress.Loopback;
        http.Request.Path = sent == "token" ? "/v1/link" : "/v1/users";
        if (sent == "cookie")
            http.Request.Headers.Cookie = $"{SessionCookie.Name}={session}";
        else if (sent != "nothing")
            http.Request.Headers.Authorization = sent == "token" ? token : "Basic Og==";

        var caller = rig.App.Services.GetRequiredService<RequestAuthenticator>().Authenticate(http);

        Assert.Equal(expected, caller?.Name);
    }
}
