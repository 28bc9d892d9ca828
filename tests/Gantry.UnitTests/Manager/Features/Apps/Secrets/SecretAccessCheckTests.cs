using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Transport;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Features.Apps.Secrets;

/// <summary>The caller has a role only in the stack <c>shop</c>, which has the secret <c>shop_key</c>.</summary>
public sealed class SecretAccessCheckTests
{
    private const string Name = "shop_key";

    private readonly SampleState _sample = new();

    public SecretAccessCheckTests() =>
        _sample.Put(
            new StoredSecretVersion(SecretKind.Secret, Name, 1, [], "", SampleObjects.Time, "ann") { Stack = "shop" }
        );

    [Theory]
    [InlineData(true, Name, null, true)]
    [InlineData(false, Name, null, false)]
    [InlineData(true, "shop_new", "shop", true)]
    [InlineData(true, "bank_new", "shop", false)]
    public void A_deployer_of_a_stack_changes_only_its_secrets(
        bool isDeployer,
        string name,
        string? newOwner,
        bool isAllowed
    ) => Assert.Equal(isAllowed, IsAllowed(isDeployer ? AccessLevel.Write : AccessLevel.Read, name, newOwner));

    [Theory]
    [InlineData("shop", "deployed", Name, true)]
    [InlineData("shop", "pending", Name, true)]
    [InlineData("bank", "deployed", Name, false)]
    [InlineData("bank", "pending", Name, false)]
    [InlineData("bank", "removed", Name, true)]
    [InlineData("bank", "deployed", "bank_key", true)]
    public void A_secret_that_another_stack_uses_needs_a_role_in_the_cluster(
        string stack,
        string state,
        string used,
        bool isAllowed
    )
    {
        var spec = new ServiceSpec("web", new ContainerSpec("web") { Secrets = [new(used, "/key")] });
        _sample.Put(SampleObjects.Stack(stack) with { AppliedRevision = state == "pending" ? 0 : 1 });
        _sample.Put(SampleObjects.StackRevision(stack, 1) with { Services = [spec] });
        if (state != "pending")
            _sample.Put(
                new SampleObjects().Service("web", stack) with
                {
                    FileSpec = spec,
                    IsRemoved = state == "removed",
                }
            );

        Assert.Equal(isAllowed, IsAllowed(AccessLevel.Write));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_secret_of_a_privileged_service_needs_an_operator_of_its_stack(bool isOperator)
    {
        var spec = _sample.Declare("services: {web: {image: web, privileged: true}}").Services[0];
        spec = spec with { Container = spec.Container with { Secrets = [new(Name, "/key")] } };
        _sample.Put(_sample.EnsureService("web") with { FileSpec = spec });

        Assert.Equal(isOperator, IsAllowed(isOperator ? AccessLevel.Operate : AccessLevel.Write));
    }

    private bool IsAllowed(AccessLevel inShop, string name = Name, string? newOwner = null)
    {
        var caller = new Caller("ada", AccessLevel.Self)
        {
            Stacks = new Dictionary<string, AccessLevel> { ["shop"] = inShop },
        };
        try
        {
            SecretAccessCheck.Require(_sample.State, SecretKind.Secret, name, caller, newOwner);
            return true;
        }
        catch (ApiProblemException)
        {
            return false;
        }
    }
}
