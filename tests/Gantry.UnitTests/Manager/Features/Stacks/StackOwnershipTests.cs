using Gantry.Manager.Features.Secrets;
using Gantry.Manager.Features.Stacks;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.UnitTests.Manager.State;

namespace Gantry.UnitTests.Manager.Features.Stacks;

/// <summary>What the stack <c>shop</c> cannot take over, whoever deploys it.</summary>
public sealed class StackOwnershipTests
{
    private static readonly StackSpec Shop = new("shop", [new("web", new("web"))], [], []);

    private readonly SampleState _sample = new();

    [Theory]
    [InlineData("data", "data", "shop", false, false)]
    [InlineData("data", "data", "bank", false, true)]
    [InlineData("data", "logs", "bank", false, false)]
    [InlineData("data-{{.Task.Slot}}", "data-1", "bank", false, true)]
    [InlineData("data-1", "data-{{.Task.Slot}}", "bank", false, true)]
    // A volume without a stack is free, unless a user has created it.
    [InlineData("data", "data", null, false, false)]
    [InlineData("data", "data", null, true, true)]
    [InlineData("data", "logs", null, true, false)]
    public void The_volume_of_another_owner_can_only_be_external(
        string declared,
        string existing,
        string? owner,
        bool isStandalone,
        bool isRefused
    )
    {
        _sample.Put(SampleObjects.Volume(existing, owner) with { IsStandalone = isStandalone });

        Assert.Equal(isRefused, Validate(Shop with { Volumes = [new(declared)] }).Count > 0);
        Assert.Empty(Validate(Shop with { Volumes = [new(declared, External: true)] }));
    }

    [Theory]
    [InlineData("shop", "declared", false)]
    [InlineData("bank", "declared", true)]
    [InlineData("bank", "removed", false)]
    [InlineData(null, "created", true)]
    [InlineData(null, "external", false)]
    public void The_network_of_another_owner_can_only_be_external(string? owner, string kind, bool isRefused)
    {
        var network = SampleObjects.Network("back", owner);
        _sample.Put(
            network with
            {
                IsRemoved = kind == "removed",
                Spec = network.Spec with { External = kind == "external" },
            }
        );

        Assert.Equal(isRefused, Validate(Shop with { Networks = [new("back")] }).Count > 0);
        Assert.Empty(Validate(Shop with { Networks = [new("back") { External = true }] }));
    }

    [Theory]
    [InlineData("network")]
    [InlineData("subnet")]
    [InlineData("volume")]
    public void A_refusal_names_the_owner_only_to_a_caller_who_may_see_it(string taken)
    {
        const string Subnet = "fd00:1::/64";
        _sample.Put(SampleObjects.Volume("data", "bank"));
        _sample.Put(SampleObjects.Network("back", "bank"));
        _sample.Put(SampleObjects.Network("bank_six", "bank") with { Spec = new("bank_six") { Ipv6Subnet = Subnet } });
        var stack = taken switch
        {
            "network" => Shop with { Networks = [new("back")] },
            "subnet" => Shop with { Networks = [new("six") { Ipv6Subnet = Subnet }] },
            _ => Shop with { Volumes = [new("data")] },
        };

        Assert.Contains("bank", Assert.Single(Validate(stack)), StringComparison.Ordinal);
        Assert.DoesNotContain("bank", Assert.Single(Validate(stack, hidesOwners: true)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("shop", false)]
    [InlineData("bank", true)]
    [InlineData(null, true)]
    public void The_secret_of_another_owner_is_not_overwritten(string? owner, bool isRefused)
    {
        _sample.Put(
            new StoredSecretVersion(SecretKind.Secret, "key", 1, [], "old", SampleObjects.Time, "ada") { Stack = owner }
        );

        var problems = SecretVersionSelector.Validate(_sample.State, Shop, [new(SecretKind.Secret, "key", [], "new")]);

        Assert.Equal(isRefused, problems.Any());
    }

    private IReadOnlyList<string> Validate(StackSpec stack, bool hidesOwners = false) =>
        new StackAdmissionChecks([]).Validate(_sample.State, stack, hidesOwners);
}
