using System.Security.Claims;
using Gantry.Manager.Features.Access.SingleSignOn;
using Gantry.Model.Users;
using Gantry.UnitTests.Manager.Transport;
using Microsoft.IdentityModel.JsonWebTokens;

namespace Gantry.UnitTests.Manager.Features.Access.SingleSignOn;

/// <summary>The forms of claims that Keycloak, Entra, Authentik and Google send.</summary>
public sealed class ExternalUserMapperTests
{
    [Theory]
    [InlineData("groups", """ "groups":["/acme/Web Team","staff"] """, "staff web")]
    [InlineData("groups", """ "groups":["web"] """, "")]
    [InlineData("realm_access.roles", """ "realm_access":{"roles":["staff"]} """, "staff")]
    [InlineData("realm_access.roles", """ "realm_access":"staff" """, "")]
    [InlineData("https://acme.test/groups", """ "https://acme.test/groups":"staff" """, "staff")]
    public async Task The_values_of_the_groups_claim_select_the_groups(string claim, string json, string expected)
    {
        await using var rig = await ApiRig.StartAsync();
        await PutAsync(rig, "groups/staff", """{"roles":["viewer"]}""");
        await PutAsync(rig, "groups/web", """{"roles":["deployer"],"ssoGroups":["/acme/Web Team"]}""");

        var user = Map(rig, $"\"email\":\"o'neil+ops@acme.test\",{json}", claim);

        Assert.Equal(expected, string.Join(' ', user!.Groups));
    }

    [Theory]
    [InlineData("true", ",\"email_verified\":true", true)]
    [InlineData("true", ",\"email_verified\":false", false)]
    [InlineData("true", "", false)]
    [InlineData("false", ",\"email_verified\":true", false)]
    public async Task Only_a_verified_address_takes_over_a_user_and_only_an_invited_one(
        string invite,
        string json,
        bool isAccepted
    )
    {
        await using var rig = await ApiRig.StartAsync();
        await PutAsync(rig, "users/gil@acme.test", $$"""{"roles":["viewer"],"invite":{{invite}}}""");

        var user = Map(rig, $"\"email\":\"gil@acme.test\"{json}");

        Assert.Equal(isAccepted, user is not null);
        Assert.True(user is null or { IsInvited: false, Roles: [{ Role: Role.Viewer }] });
    }

    private static async Task PutAsync(ApiRig rig, string path, string body) =>
        (await rig.SendAsync(HttpMethod.Put, $"/v1/{path}", body)).EnsureSuccessStatusCode().Dispose();

    private static User? Map(ApiRig rig, string members, string groupsClaim = "groups")
    {
        var settings = new OidcSettings("https://id.acme.test", "gantry", ClientSecret: null, [], "email", groupsClaim);
        var token = new JsonWebToken("{}", $$"""{"sub":"1",{{members}}}""");
        return ExternalUserMapper
            .Map(rig.Store.Current, settings, new(new ClaimsIdentity(token.Claims)), DateTimeOffset.UnixEpoch)
            .User;
    }
}
