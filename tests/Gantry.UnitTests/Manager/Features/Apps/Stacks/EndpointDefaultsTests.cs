using System.Net;
using Gantry.Model.Services;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

/// <summary>What a port or a route gets if its file does not say how it is protected.</summary>
public sealed class EndpointDefaultsTests
{
    private const string Password = "basic_auth_users: ['ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=']";

    /// <param name="before">The route that the stack already has; null for a new stack.</param>
    [Theory]
    [InlineData(null, "host: shop.example.com", "auto")]
    [InlineData(null, "host: shop.example.com, tls: off", null)]
    [InlineData(null, "host: shop.test", null)]
    [InlineData(null, "host: 203.0.113.7", null)]
    [InlineData(null, "host: '*.example.com'", null)]
    [InlineData(null, "hosts: [shop.example.com, shop.lan]", null)]
    [InlineData(null, $"host: shop.lan, {Password}", "internal")]
    [InlineData(null, $"host: shop.lan, tls: off, {Password}", null)]
    [InlineData("host: shop.example.com", "host: shop.example.com, path: /a", "auto")]
    [InlineData("host: shop.example.com, tls: off", "host: shop.example.com, path: /a", null)]
    [InlineData("host: shop.example.com, tls: off", "host: blog.example.com", "auto")]
    [InlineData("host: shop.example.com, tls: off", $"host: shop.example.com, {Password}", "auto")]
    [InlineData($"host: shop.lan, tls: off, {Password}", $"host: shop.lan, {Password}", null)]
    public async Task Only_a_new_public_name_or_a_new_password_gets_a_certificate(
        string? before,
        string route,
        string? tls
    )
    {
        await using var rig = await ApiRig.StartAsync();
        if (before is not null)
            await DeployAsync(rig, Compose($"{{port: 80, {before}}}"));

        var service = await DeployAsync(rig, Compose($"{{port: 80, {route}}}"));

        Assert.Equal(tls, Assert.Single(service.Ingress).Tls);
    }

    [Fact]
    public async Task A_plain_route_that_stays_has_a_condition_until_the_file_says_off()
    {
        await using var rig = await ApiRig.StartAsync();
        var off = await DeployAsync(rig, Compose("{host: shop.example.com, port: 80, tls: off}"));
        var kept = await DeployAsync(rig, Compose("{host: shop.example.com, port: 80}"));

        Assert.Empty(ExposureConditions.Derive("shop", [off]));
        Assert.Equal("route_unencrypted", Assert.Single(ExposureConditions.Derive("shop", [kept])).Type);
    }

    [Fact]
    public async Task A_host_keeps_the_certificate_that_the_file_has_chosen_for_it()
    {
        await using var rig = await ApiRig.StartAsync();
        const string Host = "host: shop.example.com, port: 80";

        var service = await DeployAsync(
            rig,
            Compose($"[{{{Host}, tls: internal}}, {{{Host}, path: /a}}, {{{Host}, path: /b, {Password}}}]")
        );

        Assert.Equal(["internal", null, "internal"], service.Ingress.Select(route => route.Tls));
    }

    [Fact]
    public async Task A_password_for_every_host_needs_a_choice()
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.DeployAsync("shop", Compose($"{{port: 80, {Password}}}"));

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
    }

    [Theory]
    [InlineData("postgres:18", "['5433:5433']", "127.0.0.1")]
    [InlineData("web:1", "[{target: 6379, published: 6379, mode: host}]", "127.0.0.1")]
    [InlineData("web:1", "['5433:5433']", null)]
    public async Task A_database_is_known_by_its_image_or_its_port(string image, string ports, string? address)
    {
        await using var rig = await ApiRig.StartAsync();

        var service = await DeployAsync(rig, $"services: {{db: {{image: '{image}', ports: {ports}}}}}");

        Assert.Equal(address, Assert.Single(service.GetAllPorts()).HostIp);
    }

    private static string Compose(string routes) =>
        $"services: {{web: {{image: 'web:1', x-gantry: {{ingress: {routes}}}}}}}";

    private static async Task<ServiceSpec> DeployAsync(ApiRig rig, string compose)
    {
        (await rig.DeployAsync("shop", compose)).EnsureSuccessStatusCode().Dispose();
        await rig.WaitUntilAsync(state =>
            state.FindStack("shop") is { } stack && stack.AppliedRevision == stack.Revision
        );
        return Assert.Single(rig.Store.Current.FindNewestRevision("shop")!.Services);
    }
}
