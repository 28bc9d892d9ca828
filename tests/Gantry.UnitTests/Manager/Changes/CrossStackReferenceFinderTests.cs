using Gantry.Manager.Changes;
using Gantry.Model.Ingress;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Testing.Compose;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Changes;

/// <summary>What a deploy of the stack <c>shop</c> takes from others.</summary>
public sealed class CrossStackReferenceFinderTests
{
    private static readonly StackSpec Shop = new("shop", [], [], []);
    private static readonly ServiceSpec Web = new("web", new ContainerSpec("web"));

    private readonly SampleState _sample = new();

    [Theory]
    [InlineData("shop_data", false)]
    [InlineData("data", true)]
    [InlineData("shopping_data", true)]
    // There are the stacks shop_eu and shop_2.
    [InlineData("shop_eu_data", true)]
    [InlineData("shop_europe_data", false)]
    [InlineData("shop_{{.Task.Slot}}_data", true)]
    public void A_free_name_belongs_to_the_stack_with_the_longest_prefix(string name, bool isForeign)
    {
        Deploy(Shop with { Name = "shop_eu" });
        Deploy(Shop with { Name = "shop_2" });

        AssertRules(
            isForeign,
            Declare(name, isExternal: false),
            $"external.networks={name}",
            $"external.volumes={name}"
        );
    }

    [Fact]
    public void An_external_volume_or_network_is_foreign_whatever_its_name() =>
        Assert.Equal(
            ["external.networks=shop_a", "external.volumes=shop_a"],
            FindRules(Declare("shop_a", isExternal: true))
        );

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    public void A_deployed_stack_keeps_the_names_that_it_has_created(bool wasExternal, bool isRemoved, bool isForeign)
    {
        Deploy(Declare("data", wasExternal));
        _sample.Put(SampleObjects.Stack("shop") with { IsRemoved = isRemoved });

        AssertRules(isForeign, Declare("data", isExternal: false), "external.networks=data", "external.volumes=data");
    }

    [Theory]
    [InlineData("shop", false)]
    [InlineData("bank", true)]
    [InlineData(null, true)]
    public void An_existing_network_belongs_to_its_recorded_stack(string? owner, bool isForeign)
    {
        _sample.Put(SampleObjects.Network("shop_back", owner));

        AssertRules(isForeign, Shop with { Networks = [new("shop_back")] }, "external.networks=shop_back");
    }

    [Theory]
    [InlineData("shop_data", "shop_data", "shop", false)]
    [InlineData("shop_data", "shop_data", "bank", true)]
    [InlineData("shop_data", "bank_data", "bank", false)]
    [InlineData("shop_{{.Task.Slot}}", "shop_1", "bank", true)]
    // Without a label, the name decides.
    [InlineData("shop_data", "shop_data", null, false)]
    [InlineData("data", "data", null, true)]
    public void A_volume_on_a_node_belongs_to_the_stack_in_its_label(
        string declared,
        string existing,
        string? label,
        bool isForeign
    )
    {
        var stack = Deploy(Shop with { Volumes = [new(declared)] });
        _sample.ChangeNode("one", node => node with { MadeVolumes = [new(existing) { Stack = label }] });

        AssertRules(isForeign, stack, $"external.volumes={declared}");
    }

    [Theory]
    [InlineData("shop_data", null, true)]
    [InlineData("shop_data", "shop", false)]
    [InlineData("other", null, false)]
    public void A_volume_that_Gantry_did_not_create_is_foreign_until_the_stack_has_it(
        string existing,
        string? owner,
        bool isForeign
    )
    {
        _sample.ChangeNode("one", node => node with { ForeignVolumes = [existing] });
        _sample.Put(SampleObjects.Volume(existing, owner));

        AssertRules(isForeign, Shop with { Volumes = [new("shop_data")] }, "external.volumes=shop_data");
    }

    [Theory]
    // It exists.
    [InlineData("key", true, "shop", false)]
    [InlineData("shop_key", true, "bank", true)]
    [InlineData("shop_key", true, null, true)]
    // The name is free.
    [InlineData("shop_key", false, null, false)]
    [InlineData("key", false, null, true)]
    public void A_secret_or_config_belongs_to_its_recorded_stack(
        string name,
        bool exists,
        string? owner,
        bool isForeign
    )
    {
        if (exists)
        {
            var secret = new StoredSecretVersion(SecretKind.Secret, name, 1, [], "", SampleObjects.Time, "ada")
            {
                Stack = owner,
            };
            _sample.Put(secret);
            _sample.Put(secret with { Kind = SecretKind.Config });
        }

        var compose = $$"""
            services:
              web: {image: web, secrets: [a], configs: [a]}
            secrets:
              a: {name: {{name}}, external: true}
            configs:
              a: {name: {{name}}, external: true}
            """;
        var mounting = Shop with { Services = [ComposeText.Read(compose).Service()] };

        AssertRules(isForeign, mounting, $"external.secrets={name}", $"external.configs={name}");
        AssertRules(isForeign, Publish(new IngressRoute(80) { BasicAuth = name }), $"external.secrets={name}");
    }

    [Theory]
    [InlineData("gantry.internal/shop/web", false)]
    [InlineData("gantry.internal/bank/web", true)]
    [InlineData("registry.example/bank/web", false)]
    public void An_image_in_the_cluster_registry_belongs_to_the_stack_in_its_path(string image, bool isForeign) =>
        AssertRules(
            isForeign,
            Shop with
            {
                Services = [Web with { Container = new(image) }],
            },
            "external.images=bank/web"
        );

    [Theory]
    [InlineData("www.a.example", "bank", "*.a.example", true)]
    [InlineData("*.a.example", "bank", "www.a.example", true)]
    [InlineData("www.a.example", "bank", "*", true)]
    [InlineData("www.a.example", "bank", "*.b.example", false)]
    [InlineData("www.a.example", "shop", "*.a.example", false)]
    // The same host is refused for every role, so no allow rule would help.
    [InlineData("*.a.example", "bank", "*.a.example", false)]
    public void A_host_must_not_overlap_that_of_another_stack(
        string host,
        string owner,
        string existing,
        bool isForeign
    )
    {
        Deploy(Publish(new IngressRoute(80) { Hosts = [existing] }) with { Name = owner });

        AssertRules(isForeign, Publish(new IngressRoute(80) { Hosts = [host] }), $"ingress.host={host}");
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData("auto", false)]
    [InlineData("internal", false)]
    [InlineData("uploaded", true)]
    public void An_uploaded_certificate_belongs_to_no_stack(string? tls, bool isForeign) =>
        AssertRules(isForeign, Publish(new IngressRoute(80) { Tls = tls }), "external.certificates=uploaded");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stack_keeps_the_route_of_a_service_until_that_is_removed(bool isRemoved)
    {
        Deploy(Publish(new IngressRoute(80)) with { Name = "bank" });
        var stack = Publish(new IngressRoute(80) { Hosts = ["a.example"], Tls = "uploaded" });
        _sample.Put(_sample.EnsureService("web") with { FileSpec = stack.Services[0], IsRemoved = isRemoved });

        AssertRules(isRemoved, stack, "ingress.host=a.example", "external.certificates=uploaded");
    }

    [Fact]
    public void A_rollback_needs_rules_only_for_what_the_service_does_not_have_now()
    {
        IngressRoute kept = new(80) { BasicAuth = "kept" };
        var service = _sample.EnsureService("web") with { FileSpec = Web with { Ingress = [kept] } };
        var earlier = Web with { Ingress = [kept, kept with { BasicAuth = "dropped" }] };

        var regained = CrossStackReferenceFinder.FindRegained(_sample.State, service, earlier);

        Assert.Equal("external.secrets=dropped", Assert.Single(regained).Rule);
    }

    private static StackSpec Declare(string name, bool isExternal) =>
        Shop with
        {
            Networks = [new(name, isExternal)],
            Volumes = [new(name, isExternal)],
        };

    private static StackSpec Publish(IngressRoute route) => Shop with { Services = [Web with { Ingress = [route] }] };

    private StackSpec Deploy(StackSpec stack)
    {
        _sample.Put(SampleObjects.Stack(stack.Name));
        _sample.Put(
            new StackRevision(
                stack.Name,
                1,
                [],
                stack.Services,
                stack.Networks,
                stack.Volumes,
                SampleObjects.Time,
                "ada"
            )
        );
        return stack;
    }

    private IEnumerable<string> FindRules(StackSpec stack) =>
        CrossStackReferenceFinder.Find(_sample.State, stack).Select(reference => reference.Rule);

    private void AssertRules(bool areNeeded, StackSpec stack, params string[] rules) =>
        Assert.Equal(areNeeded ? rules : [], FindRules(stack));
}
