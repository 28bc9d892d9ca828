using Gantry.Manager.Changes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.UnitTests.Manager.Changes;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

/// <summary>Tests that unsupported compose features are rejected by name or reported.</summary>
public sealed class UnsupportedFeatureDetectorTests
{
    public static TheoryData<ServiceSpec, string> Refused =>
        new()
        {
            {
                Web(new ContainerSpec("web:1") { Namespaces = new LinuxNamespaces { Network = "container:db" } }),
                "'network_mode: container:db'"
            },
            {
                Web(new ContainerSpec("web:1") { Namespaces = new LinuxNamespaces { Pid = "container:x" } }),
                "'pid: container:x'"
            },
            {
                Web(new ContainerSpec("web:1") { Namespaces = new LinuxNamespaces { Ipc = "container:db" } }),
                "'ipc: container:db'"
            },
            {
                Web(new ContainerSpec("shop-web") { PullPolicy = PullPolicy.Build }) with
                {
                    Build = new BuildSpec("."),
                },
                "'pull_policy: build'"
            },
            {
                Web(new ContainerSpec("shop-web")) with
                {
                    Build = new BuildSpec(".") { IsOnlySource = true },
                },
                "'build'"
            },
        };

    [Theory]
    [MemberData(nameof(Refused))]
    public async Task Unsupported_features_are_refused(ServiceSpec service, string key)
    {
        await using var rig = await ChangeRig.OpenAsync();

        var outcome = Assert.IsType<StackChangeOutcome.Rejected>(
            await rig.DeployAsync(new StackSpec("shop", [service], [], []))
        );

        Assert.Matches($"'web' .*{key}", outcome.Reason);
        Wording.Check(outcome.Reason);
        Assert.Empty(rig.State.Stacks);
    }

    private static ServiceSpec Web(ContainerSpec container) => new("web", container);
}
