using System.Net;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.UnitTests.Worker.Networking.Mesh;

public sealed class MeshConfigTests
{
    private static readonly WireGuardKey Key = new("secret", new WireGuardIdentity("mine", 51820));

    private readonly MeshNode _self;
    private readonly MeshNode _other;
    private readonly MeshNode _keyless;

    public MeshConfigTests()
    {
        var ids = IdGenerator.CreateSeeded(3);
        _self = new MeshNode(ids.CreateNodeId(), "n1", "192.0.2.1", "10.128.0.0/18")
        {
            PublicKey = "mine",
            Port = 51820,
        };
        _other = new MeshNode(ids.CreateNodeId(), "n2", "2001:db8::2", "10.128.64.0/18")
        {
            PublicKey = "other",
            Port = 51821,
        };
        _keyless = new MeshNode(ids.CreateNodeId(), "n3", "192.0.2.3", "10.128.128.0/18");
    }

    [Fact]
    public void A_node_without_a_key_is_reached_only_where_nothing_is_encrypted()
    {
        Assert.Equal(
            [_other],
            MeshConfig.Create(new AssignedMesh(IsEncrypted: true, [_self, _other, _keyless]), _self.Id, [])?.Others
        );
        Assert.Equal(
            [_other, _keyless],
            MeshConfig.Create(new AssignedMesh(IsEncrypted: false, [_self, _other, _keyless]), _self.Id, [])?.Others
        );
        Assert.Null(MeshConfig.Create(new AssignedMesh(IsEncrypted: true, [_self]), _self.Id, []));
        Assert.Null(MeshConfig.Create(new AssignedMesh(IsEncrypted: true, [_other]), _self.Id, []));
    }

    [Fact]
    public void A_peer_that_WireGuard_would_refuse_does_not_take_the_others_with_it()
    {
        var good = _other with { PublicKey = Convert.ToBase64String(new byte[32]) };
        var config = Plan() with { Others = [_other, good with { Port = 0 }, good, good with { Name = "copy" }] };

        Assert.Equal([good], config.WithoutInvalidPeers().Others);
    }

    [Fact]
    public void A_peer_may_send_only_from_its_own_range()
    {
        var text = Plan().FormatWireGuardConfig(Key);

        Assert.Equal(
            "[Interface]\nPrivateKey = secret\nListenPort = 51820\n"
                + "[Peer]\nPublicKey = other\nAllowedIPs = 10.128.64.0/18\nEndpoint = [2001:db8::2]:51821\nPersistentKeepalive = 25\n",
            text
        );
    }

    [Fact]
    public void Addresses_in_a_custom_subnet_route_to_their_node_unless_they_conflict_locally()
    {
        var mesh = new AssignedMesh(
            IsEncrypted: true,
            [_self with { Blocks = ["172.29.0.0/28"] }, _other with { Blocks = ["172.29.0.16/28", "172.30.0.0/28"] }]
        );

        var config = MeshConfig.Create(mesh, _self.Id, foreign: ["172.30.0.0/16"])!;

        Assert.Contains(
            "AllowedIPs = 10.128.64.0/18, 172.29.0.16/28\n",
            config.FormatWireGuardConfig(Key),
            StringComparison.Ordinal
        );
        Assert.True(
            config.IsIn(
                "secret\tmine\t51820\toff\nother\t(none)\t198.51.100.9:1\t172.29.0.16/28,10.128.64.0/18\t1\t2\t3\t25\n",
                Key
            )
        );
        Assert.True(config.IsOwn(IPAddress.Parse("172.29.0.3")));
        Assert.False(config.IsOwn(IPAddress.Parse("172.29.0.17")));
    }

    // The endpoint is left out: a node that has moved is found by its packets, and must not be put back to where it
    // was.
    [Theory]
    [InlineData("secret\tmine\t51820\toff\nother\t(none)\t198.51.100.9:1\t10.128.64.0/18\t1\t2\t3\t25\n", true)]
    [InlineData("secret\tmine\t51820\toff\n", false)]
    [InlineData("secret\tmine\t51820\toff\nother\t(none)\t198.51.100.9:1\t10.0.0.0/8\t1\t2\t3\t25\n", false)]
    [InlineData("secret\tmine\t9\toff\nother\t(none)\t198.51.100.9:1\t10.128.64.0/18\t1\t2\t3\t25\n", false)]
    [InlineData("", false)]
    public void External_changes_to_the_mesh_are_detected(string dump, bool expected) =>
        Assert.Equal(expected, Plan().IsIn(dump, Key));

    [Fact]
    public void A_container_uses_and_is_admitted_by_its_own_source_address_on_each_network()
    {
        AssignedNetwork[] networks =
        [
            new(new NetworkSpec("shop_front"), "shop", "10.128.0.0/25", [])
            {
                Parts = ["10.128.0.0/25", "10.128.64.0/25"],
            },
            new(new NetworkSpec("shop_back"), "shop", "10.128.0.128/25", [])
            {
                Parts = ["10.128.0.128/25", "10.128.64.128/25"],
            },
        ];
        var client = new DnsClientContainer(
            [IPAddress.Parse("10.128.0.2"), IPAddress.Parse("10.128.0.130")],
            ["shop_front", "shop_back"]
        );

        var rules = MeshFirewallRules.Build(new AppliedMeshConfig(Plan(), "gantrytest"), networks, [client]);

        Assert.Equal(
            ["10.128.0.130 10.128.64.0/25 10.128.0.2", "10.128.0.2 10.128.64.128/25 10.128.0.130"],
            rules.Sources.Select(s => $"{s.From} {s.To} {s.As}")
        );
        Assert.Equal(
            [
                "10.128.0.0/25 10.128.0.0/25",
                "10.128.64.0/25 10.128.0.0/25",
                "10.128.0.128/25 10.128.0.128/25",
                "10.128.64.128/25 10.128.0.128/25",
            ],
            rules.Allowed.Select(a => $"{a.From} {a.To}")
        );
    }

    private MeshConfig Plan() => MeshConfig.Create(new AssignedMesh(IsEncrypted: true, [_self, _other]), _self.Id, [])!;
}
