using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

public sealed class RemoveStackOperationTests
{
    private readonly SampleState _sample = new();

    public RemoveStackOperationTests() => _sample.Put(SampleObjects.Stack("shop"));

    [Fact]
    public void A_stack_that_has_changed_since_the_user_saw_it_stays() =>
        Assert.IsType<StackChangeOutcome.PreconditionFailed>(
            RemoveStackOperation.Apply(_sample.BeginChange(), "shop", volumes: true, new(Seen: "earlier"))
        );

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(false, true, true)]
    [InlineData(true, false, false)]
    [InlineData(true, true, false)]
    public void A_second_removal_can_only_add_the_volumes(bool firstWithVolumes, bool withVolumes, bool isStarted)
    {
        _sample.Put(SampleObjects.Stack("shop") with { IsRemoved = true, RemovesVolumes = firstWithVolumes });

        Assert.Equal(isStarted, Remove(withVolumes) is StackChangeOutcome.DeploymentStarted);
    }

    [Theory]
    [InlineData("nothing", true, true)]
    [InlineData("nothing", false, false)]
    [InlineData("the service", true, false)]
    [InlineData("its stack", true, false)]
    [InlineData("its mount", true, false)]
    public void A_volume_is_not_removed_while_another_stack_uses_it(string removed, bool withVolumes, bool isRefused)
    {
        _sample.AddVolume("one confirmed 1");
        _sample.Put(SampleObjects.Stack("bank") with { IsRemoved = removed == "its stack" });
        var reader = new SampleObjects(seed: 2).Service("db", "bank");
        _sample.Put(
            reader with
            {
                FileSpec = _sample.EnsureService(removed == "its mount" ? "web" : "db").FileSpec,
                IsRemoved = removed == "the service",
            }
        );

        Assert.Equal(isRefused, Remove(withVolumes) is StackChangeOutcome.Rejected);
    }

    [Fact]
    public void A_removal_with_volumes_names_the_values_that_no_file_has()
    {
        var secret = new StoredSecretVersion(SecretKind.Secret, "shop_file", 1, [], "", SampleObjects.Time, "ann")
        {
            Stack = "shop",
        };
        _sample.Put(secret);
        _sample.Put(secret with { Name = "shop_key", IsStored = true });
        _sample.Put(secret with { Name = "bank_key", IsStored = true, Stack = "bank" });
        _sample.Put(new StackEnvironment("shop", [1], 1));

        Assert.Equal(
            ["These are deleted too: secret shop_key, the stored variables."],
            Remove(withVolumes: true).Warnings
        );
        Assert.Empty(Remove(withVolumes: false).Warnings);
    }

    private StackChangeOutcome Remove(bool withVolumes) =>
        RemoveStackOperation.Apply(_sample.BeginChange(), "shop", withVolumes, StackEtagPrecondition.None);
}
