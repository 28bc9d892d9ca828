using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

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
    [InlineData("networks: [n]", "networks: {n: {name: lan}}")]
    [InlineData("ports: ['8080:80']", "")]
    public void A_stack_that_has_no_tasks_yet_is_named_only_to_a_caller_who_may_see_it(string keys, string rest)
    {
        var compose = $"services: {{web: {{image: a, {keys}}}}}\n{rest}";
        var claims = StackResourceClaimCollector.Collect(_sample.Declare(compose, "bank"));
        _sample.Put(SampleObjects.Stack("bank") with { Claims = claims });
        var shop = _sample.Declare(compose);

        Assert.Contains("bank", Assert.Single(Validate(shop)), StringComparison.Ordinal);
        Assert.DoesNotContain("bank", Assert.Single(Validate(shop, hidesOwners: true)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("web", true)]
    [InlineData("other", false)]
    public void A_service_cannot_take_the_full_name_of_one_in_another_stack(string name, bool isRefused)
    {
        _sample.Declare($"services: {{{name}: {{image: a}}}}", "shop_a");

        Assert.Equal(isRefused, Validate(Shop with { Services = [new("a_web", new("web"))] }).Count > 0);
    }

    /// <summary>A node has made a plain local volume.</summary>
    [Theory]
    [InlineData("data", "local", null, false)]
    [InlineData("data", "remote", null, true)]
    [InlineData("logs", "remote", null, false)]
    [InlineData("data", "remote", "local", true)]
    [InlineData("data", "remote", "remote", false)]
    public void A_volume_cannot_become_another_kind_of_storage_unless_it_is_deployed_so_already(
        string made,
        string driver,
        string? deployedDriver,
        bool isRefused
    )
    {
        _sample.ChangeNode("one", node => node with { MadeVolumes = [new(made)] });
        if (deployedDriver is not null)
            _sample.Put(new Volume("shop", new("data") { Driver = deployedDriver }, []));

        Assert.Equal(isRefused, Validate(Shop with { Volumes = [new("data") { Driver = driver }] }).Count > 0);
    }

    [Theory]
    [InlineData("4000:80", true)]
    [InlineData("3999:80", false)]
    [InlineData("4001:80", false)]
    [InlineData("4000:80/udp", false)]
    public void A_service_cannot_publish_a_port_on_which_Gantry_listens(string port, bool isRefused)
    {
        var shop = _sample.Declare($"services: {{web: {{image: a, ports: ['{port}']}}}}");
        var checks = new StackAdmissionChecks([new(4000, "tcp", HostIp: null, "the control API")]);

        Assert.Equal(isRefused, checks.Validate(_sample.State, shop, hidesOwners: false).Count > 0);
    }

    [Theory]
    [InlineData("bank", "fd00:1::/64", false, true)]
    [InlineData("bank", "fd00:2::/64", false, false)]
    [InlineData("bank", "fd00:1::/64", true, false)]
    [InlineData("shop", "fd00:1::/64", false, false)]
    public void A_subnet_is_taken_once_another_stack_has_declared_it(
        string owner,
        string subnet,
        bool isRemoved,
        bool isRefused
    )
    {
        _sample.Put(SampleObjects.Stack(owner) with { IsRemoved = isRemoved });
        _sample.Put(SampleObjects.StackRevision(owner, 1) with { Networks = [new("old") { Ipv6Subnet = subnet }] });

        Assert.Equal(
            isRefused,
            Validate(Shop with { Networks = [new("six") { Ipv6Subnet = "fd00:1::/64" }] }).Count > 0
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

    /// <summary>A node has the subnet in use for the existing network, and the file gives it to <c>lan</c>.</summary>
    [Theory]
    [InlineData("shop", "lan", false)]
    [InlineData("shop", "dropped", false)]
    [InlineData("shop", "kept", true)]
    [InlineData("bank", "other", true)]
    public void A_subnet_in_use_is_free_only_for_its_network_or_the_successor(string owner, string name, bool isRefused)
    {
        const string Subnet = "172.30.0.0/24";
        var subnets = new Dictionary<NodeId, string> { [_sample["one"]] = Subnet };
        _sample.Put(SampleObjects.Network(name, owner) with { Subnets = subnets });

        Assert.Equal(
            isRefused,
            Validate(Shop with { Networks = [new("lan") { Subnet = Subnet }, new("kept")] }).Count > 0
        );
    }

    private IReadOnlyList<string> Validate(StackSpec stack, bool hidesOwners = false) =>
        new StackAdmissionChecks([]).Validate(_sample.State, stack, hidesOwners);
}
