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

        Assert.Equal(isRefused, Validate(isExternal: false).Count > 0);
        Assert.Empty(Validate(isExternal: true));

        IReadOnlyList<string> Validate(bool isExternal) =>
            new StackAdmissionChecks([]).Validate(
                _sample.State,
                Shop with
                {
                    Volumes = [new(declared, isExternal)],
                },
                hidesOwners: false
            );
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
}
