using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Secrets;
using Gantry.Model.Users;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Access.Users;

/// <summary>Tests the users and tokens that are made for one stack.</summary>
public sealed class CurrentUseTests
{
    private const string Capability = "cap_add: [NET_ADMIN]";

    private static readonly RoleGrant[] ShopDeployer = [new(Role.Deployer, "shop")];

    [Fact]
    public async Task A_token_can_deploy_what_its_stack_uses_and_nothing_more()
    {
        await using var rig = await StartAsync(Role.Admin);

        var review = await rig.CallAsync(CreateToken(allows: true).AsReview());
        var token = await rig.CallAsync(CreateToken(allows: true));

        Assert.Equal(ChangeRisk.Disruption, review.Risk);
        Assert.Matches("cap_add=NET_ADMIN.*external.secrets=key", string.Join(' ', review.Effects));
        Assert.Null(await FindRefusalAsync(rig, token, Capability));
        Assert.NotNull(await FindRefusalAsync(rig, token, "cap_add: [SYS_ADMIN]"));
        Assert.Empty(rig.Store.Current.FindUser("dora")!.AllowRules);
    }

    [Fact]
    public async Task The_refusal_of_a_limited_token_blames_the_token_and_not_its_user()
    {
        await using var rig = await StartAsync(Role.Admin);

        var refusal = await FindRefusalAsync(rig, await rig.CallAsync(CreateToken(allows: false)), Capability);

        Assert.StartsWith("This token of dora", refusal!.Reason, StringComparison.Ordinal);
        Assert.DoesNotContain("gantry ", refusal.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_gets_no_more_than_its_user_has()
    {
        await using var rig = await StartAsync(Role.Deployer);

        var review = await rig.CallAsync(CreateToken(allows: true).AsReview());
        var token = await rig.CallAsync(CreateToken(allows: true));

        Assert.Contains(review.Effects, effect => effect.Contains("cannot deploy shop", StringComparison.Ordinal));
        Assert.NotNull(await FindRefusalAsync(rig, token, Capability));
        Assert.Null(await FindRefusalAsync(rig, token, ""));
    }

    [Fact]
    public async Task A_token_loses_what_its_user_loses()
    {
        await using var rig = await StartAsync(Role.Admin);
        var token = await rig.CallAsync(CreateToken(allows: true));

        await rig.CallAsync(UserApi.Put.Bind("dora", new([new(Role.Deployer)])));
        Assert.NotNull(await FindRefusalAsync(rig, token, Capability));
        Assert.Null(await FindRefusalAsync(rig, token, ""));

        await rig.CallAsync(UserApi.Put.Bind("dora", new(ShopDeployer)));
        Assert.NotNull(await FindRefusalAsync(rig, token, ""));
    }

    [Fact]
    public async Task A_colleague_gets_a_second_stack_with_the_rules_that_the_review_names()
    {
        await using var rig = await StartAsync(Role.Admin);
        await rig.CallAsync(UserApi.Put.Bind("eve", new([new(Role.Viewer, "blog")])));
        var invite = UserApi.Put.Bind("eve", new() { RolesAdd = ShopDeployer, AllowsCurrentUse = true });

        var review = await rig.CallAsync(invite.AsReview());
        var user = await rig.CallAsync(invite);

        Assert.Equal([new(Role.Viewer, "blog"), .. ShopDeployer], user.Roles);
        Assert.Equal(["cap_add=NET_ADMIN", "external.secrets=key"], user.AllowRules);
        Assert.All(user.AllowRules, rule =>
            Assert.Contains(rule, string.Join(' ', review.Effects), StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_misspelt_stack_is_asked_about_and_an_impossible_one_is_refused()
    {
        await using var rig = await StartAsync(Role.Admin);

        var review = await rig.CallAsync(CreateToken(allows: true, "shopp").AsReview());

        Assert.Equal(ChangeRisk.Disruption, review.Risk);
        Assert.Contains("no stack shopp", review.Effects[0], StringComparison.Ordinal);
        await Assert.ThrowsAsync<ApiException>(() => rig.CallAsync(CreateToken(allows: true, "shop ")));
        await Assert.ThrowsAsync<ApiException>(() =>
            rig.CallAsync(UserApi.Put.Bind("eve", new([new(Role.Viewer, "shop ")])))
        );
    }

    [Fact]
    public async Task The_review_of_an_invitation_says_that_single_sign_on_is_missing()
    {
        await using var rig = await ApiRig.StartAsync();

        var review = await rig.CallAsync(
            UserApi.Put.Bind("eve@example.com", new(ShopDeployer) { Invite = true }).AsReview()
        );

        Assert.Contains("cannot log in", review.Effects[0], StringComparison.Ordinal);
    }

    private static ApiRequest<NewCredential> CreateToken(bool allows, string stack = "shop") =>
        UserApi.CreateCredential.Bind(
            new CreateCredentialRequest(CredentialKind.Token, "ci", "dora", [new(Role.Deployer, stack)])
            {
                AllowsCurrentUse = allows,
            }
        );

    private static ApiRequest<StackChangeResponse> Deploy(string keys) =>
        StackApi.Deploy.Bind(
            "shop",
            ApiRig.Compose(
                $"{{services: {{web: {{image: web:1, secrets: [key], {keys} }} }}, secrets: {{key: {{external: true}} }} }}"
            )
        );

    private static async Task<ApiException?> FindRefusalAsync(ApiRig rig, NewCredential token, string keys) =>
        (ApiException?)
            await Record.ExceptionAsync(() =>
                rig.CallAsync(Deploy(keys).AsDryRun().WithHeader("Authorization", $"Bearer {token.Text}"))
            );

    private static async Task<ApiRig> StartAsync(Role role)
    {
        var rig = await ApiRig.StartAsync();
        await rig.CallAsync(SecretApi.Put(SecretKind.Secret).Bind("key", new("s3cret"u8.ToArray())));
        await rig.CallAsync(Deploy(Capability));
        await rig.WaitUntilFinishedAsync();
        await rig.CallAsync(UserApi.Put.Bind("root", new([new(Role.Admin)], Password: "long password")));
        await rig.CallAsync(UserApi.Put.Bind("dora", new([new(role)])));
        return rig;
    }
}
