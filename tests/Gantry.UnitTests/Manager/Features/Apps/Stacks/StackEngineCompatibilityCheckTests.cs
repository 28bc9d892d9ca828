using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.UnitTests.Manager.Changes;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

/// <summary>Tests that a deploy rejects features that the engines are too old to support.</summary>
public sealed class StackEngineCompatibilityCheckTests
{
    [Theory]
    [InlineData("1.42", "1.41", true)]
    [InlineData("1.42", "1.43", false)]
    [InlineData("1.42", "", false)]
    [InlineData(null, null, false)]
    public async Task A_feature_too_new_for_every_engine_is_refused_by_name(
        string? first,
        string? second,
        bool isRefused
    )
    {
        await using var rig = await ChangeRig.OpenAsync();
        foreach (var (name, api) in new[] { ("a", first), ("b", second) })
        {
            if (api is not null)
                await rig.AddNodeAsync(name, ReportedNodeProperties.Unknown with { EngineApiVersion = api });
        }

        var web = Web() with
        {
            Container = Web().Container with { Annotations = new Dictionary<string, string> { ["a"] = "b" } },
        };

        var outcome = await rig.DeployAsync(Shop(web));

        if (!isRefused)
        {
            Assert.IsType<StackChangeOutcome.DeploymentStarted>(outcome);
        }
        else
        {
            Assert.Contains(
                "API 1.43 (Docker Engine 24.0), but no node supports it (a has 1.42, b has 1.41)",
                Assert.IsType<StackChangeOutcome.Rejected>(outcome).Reason,
                StringComparison.Ordinal
            );
        }
    }

    [Theory]
    [InlineData("1.44", "1.41", "b has 1.41")]
    [InlineData("1.43", "1.41", "a has 1.43, b has 1.41")]
    [InlineData("1.44", "", null)]
    public async Task The_health_check_start_interval_is_dropped_with_a_warning_on_an_older_engine(
        string first,
        string second,
        string? older
    )
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.AddNodeAsync("a", ReportedNodeProperties.Unknown with { EngineApiVersion = first });
        await rig.AddNodeAsync("b", ReportedNodeProperties.Unknown with { EngineApiVersion = second });
        var web = Web() with
        {
            Container = Web().Container with
            {
                HealthCheck = new HealthCheck(["CMD", "true"], StartInterval: TimeSpan.FromSeconds(1)),
            },
        };
        string[] warnings = [];

        var strict = await rig.ApplyAsync(context =>
            ChangeRig
                .Deployer()
                .Apply(
                    context,
                    new PreparedStackDeployment(Shop(web), [], [], Prune: true, StackEtagPrecondition.None)
                    {
                        IsStrict = true,
                    }
                )
        );
        if (older is null)
        {
            Assert.IsType<StackChangeOutcome.DeploymentStarted>(strict);
        }
        else
        {
            var problem = Assert.Single(Assert.IsType<StackChangeOutcome.InvalidCompose>(strict).Problems);
            Assert.Matches($@"'web'.* healthcheck\.start_interval .* 1\.44 .*\({older}\)", problem);
            Wording.Check(problem);
            warnings = [problem];
        }

        Assert.Equal(warnings, (await rig.DeployAsync(Shop(web))).Warnings);

        // A deploy that changes nothing warns again.
        Assert.Equal(warnings, (await rig.DeployAsync(Shop(web))).Warnings);
    }

    [Fact]
    public async Task Each_key_that_every_engine_is_too_old_for_is_named()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.AddNodeAsync("a", ReportedNodeProperties.Unknown with { EngineApiVersion = "1.41" });
        var container = Web().Container with
        {
            Annotations = new Dictionary<string, string> { ["a"] = "b" },
            Mounts =
            [
                new Mount(MountType.Volume, null, "/v") { Subpath = "s" },
                new Mount(MountType.Bind, "/a", "/a") { Recursive = "disabled" },
                new Mount(MountType.Bind, "/b", "/b", ReadOnly: true) { Recursive = "writable", CreateHostPath = true },
            ],
            Networks =
            [
                new NetworkAttachment("n", []) { MacAddress = "02:42:ac:11:65:43" },
                new NetworkAttachment("m", []) { MacAddress = "02:42:ac:11:65:44", GatewayPriority = 1 },
            ],
        };

        var rejected = Assert.IsType<StackChangeOutcome.Rejected>(
            await rig.DeployAsync(Shop(Web() with { Container = container }))
        );

        string[] named =
        [
            "annotations needs Docker API 1.43",
            "volumes.bind.recursive with create_host_path needs Docker API 1.42",
            "volumes.bind.recursive needs Docker API 1.44",
            "volumes.volume.subpath needs Docker API 1.45",
            "networks.gw_priority needs Docker API 1.48",
            "mac_address on a network other than the first needs Docker API 1.44",
        ];
        Assert.All(named, n => Assert.Contains(n, rejected.Reason, StringComparison.Ordinal));
    }

    private static StackSpec Shop(params ServiceSpec[] services) => new("shop", services, [], []);

    private static ServiceSpec Web() => new("web", new ContainerSpec("web:1"));
}
