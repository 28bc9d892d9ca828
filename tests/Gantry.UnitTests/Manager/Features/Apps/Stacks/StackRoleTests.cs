using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Testing.Cli;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

/// <summary>What a deployer can create, and what a refusal tells them.</summary>
public sealed class StackRoleTests : IAsyncLifetime
{
    private const string UsesNas =
        "services: {web: {image: a, volumes: ['d:/d']}}\nvolumes: {d: {name: nas, external: true}}";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-role-");
    private ApiRig _rig = null!;

    public async ValueTask InitializeAsync() => _rig = await ApiRig.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _rig.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("secrets: [s]", "secrets")]
    [InlineData("configs: [s]", "configs")]
    [InlineData("x-gantry: {secret_env: {TOKEN: s}}", "secrets")]
    [InlineData("x-gantry: {ingress: [{host: shop.test, port: 80, basic_auth: s}]}", "secrets")]
    public async Task A_stack_role_creates_secrets_and_configs_only_under_the_name_of_its_stack(string use, string kind)
    {
        var user = await CreateUserAsync("deployer:shop");
        user["VALUE"] = "ann:{SHA}qUqP5cyxm6YcTAhz05Hph5gvu9M=";
        var compose = $"services: {{web: {{image: a, {use}}}}}\n{kind}:\n  s:\n    environment: VALUE\n";

        Assert.Equal(ExitCode.Unauthorised, (await PlanAsync(user, compose + "    name: monitor_token")).ExitCode);
        Assert.Equal(ExitCode.Ok, (await PlanAsync(user, compose)).ExitCode);
    }

    [Theory]
    [InlineData("volumes", "['d:/d']")]
    [InlineData("networks", "[d]")]
    public async Task A_stack_role_creates_volumes_and_networks_only_under_the_name_of_its_stack(
        string kind,
        string use
    )
    {
        var user = await CreateUserAsync("deployer:shop");
        await DeployAsAdminAsync("shop_eu", "services: {web: {image: a}}");

        Assert.Equal(ExitCode.Ok, (await PlanAsync(user, Compose("shop_files"))).ExitCode);
        Assert.Equal(ExitCode.Unauthorised, (await PlanAsync(user, Compose("shop_eu_files"))).ExitCode);
        Assert.Equal(ExitCode.Unauthorised, (await PlanAsync(user, Compose("blog_files"))).ExitCode);
        await DeployAsAdminAsync("shop", Compose("blog_files"));
        Assert.Equal(ExitCode.Ok, (await PlanAsync(user, Compose("blog_files"))).ExitCode);

        string Compose(string name) =>
            $"services: {{web: {{image: a, {kind}: {use}}}}}\n{kind}: {{d: {{name: {name}}}}}";
    }

    [Theory]
    [InlineData("host: '*.bank.test'", "host: pay.bank.test", "pay.bank.test")]
    [InlineData("host: pay.bank.test", "host: '*.bank.test'", "*.bank.test")]
    [InlineData("host: pay.bank.test", "path: /login", "*")]
    [InlineData("path: /", "path: /login", "*")]
    [InlineData("path: /", "host: pay.bank.test", "pay.bank.test")]
    [InlineData("host: '*.bank.test'", "host: shop.test", null)]
    public async Task A_stack_role_needs_a_rule_for_a_route_that_overlaps_one_of_another_stack(
        string theirs,
        string own,
        string? host
    )
    {
        var user = await CreateUserAsync("deployer:shop");
        await DeployAsAdminAsync("bank", ComposeRoute(theirs));

        Assert.Equal(
            host is null ? ExitCode.Ok : ExitCode.Unauthorised,
            (await PlanAsync(user, ComposeRoute(own))).ExitCode
        );
        await RunAsAdminAsync($"user update dora --allow-add ingress.host={host ?? "other.test"}");
        Assert.Equal(ExitCode.Ok, (await PlanAsync(user, ComposeRoute(own))).ExitCode);
    }

    [Theory]
    [InlineData("'80:80'")]
    [InlineData("{published: 443, target: 80, mode: host}")]
    public async Task A_stack_role_cannot_take_a_port_of_the_ingress_from_the_routes_of_another_stack(string port)
    {
        var user = await CreateUserAsync("deployer:shop");
        var compose = $"services: {{web: {{image: a, ports: [{port}]}}}}";
        Assert.Equal(ExitCode.Ok, (await PlanAsync(user, compose)).ExitCode);

        await DeployAsAdminAsync("bank", ComposeRoute("host: bank.test"));

        Assert.Equal(ExitCode.Unauthorised, (await PlanAsync(user, compose)).ExitCode);
        var plan = await PlanAsync(CreateClient(), compose);
        Assert.Contains("taken from the ingress", plan.Out + plan.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stack_role_needs_a_rule_for_a_stored_certificate_and_is_not_told_whether_it_exists()
    {
        var user = await CreateUserAsync("deployer:shop");

        var refused = await PlanAsync(user, ComposeRoute("host: bank.test, tls: bank"));

        Assert.Contains("--allow-add 'external.certificates=bank'", refused.Error, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Ok, (await PlanAsync(user, ComposeRoute("host: shop.test, tls: internal"))).ExitCode);
    }

    [Fact]
    public async Task A_slot_cannot_stand_for_the_name_of_another_stack()
    {
        var user = await CreateUserAsync("deployer:shop");
        const string Compose =
            "services: {web: {image: a, volumes: ['d:/d']}}\nvolumes: {d: {name: 'shop_{{.Task.Slot}}_data'}}";
        Assert.Equal(ExitCode.Ok, (await PlanAsync(user, Compose)).ExitCode);

        await DeployAsAdminAsync("shop_2", "services: {web: {image: a}}");

        Assert.Equal(ExitCode.Unauthorised, (await PlanAsync(user, Compose)).ExitCode);
    }

    [Fact]
    public async Task The_rollback_of_a_service_brings_back_no_host_that_another_stack_now_serves()
    {
        var user = await CreateUserAsync("deployer:shop");
        await DeployAsAdminAsync("shop", ComposeRoute("host: pay.bank.test"));
        await DeployAsAdminAsync("shop", "services: {web: {image: b}}");
        await DeployAsAdminAsync("bank", ComposeRoute("host: '*.bank.test'"));
        // The service keeps its route, although the newest file no longer has it.
        await _rig.CallAsync(
            StackApi.Deploy.Bind("bank", ApiRig.Compose("services: {other: {image: a}}") with { Prune = false })
        );

        var refused = await user.RunAsync("service", "rollback", "shop_web", "--detach");

        Assert.Contains("ingress.host=pay.bank.test", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_plan_warns_of_a_volume_that_another_stack_has_left()
    {
        await _rig.Store.UpdateAsync(
            tx => tx.Put(tx.State.FindNode("n1")! with { MadeVolumes = [new("shop_data") { Stack = "blog" }] }),
            TestContext.Current.CancellationToken
        );

        var plan = await PlanAsync(
            CreateClient(),
            "services: {web: {image: a, volumes: ['data:/d']}}\nvolumes: {data: {}}"
        );

        Assert.Contains("shop_data was created by another stack", plan.Out + plan.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_permission_is_not_reported_as_ill_health()
    {
        var health = await (await CreateUserAsync("deployer:shop")).RunAsync("health");

        Assert.Equal((ExitCode.Error, ""), (health.ExitCode, health.Out));
        Assert.Contains("Cannot check the health", health.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("deployer:shop")]
    [InlineData("deployer")]
    public async Task A_refusal_hides_the_options_of_an_existing_volume_and_names_a_rule_that_allows_it(string role)
    {
        await RunAsAdminAsync("volume create --opt type=cifs --opt device=//192.0.2.9/x --opt o=password=PLANTED nas");
        var user = await CreateUserAsync(role);
        var foreign = await PlanAsync(user, UsesNas);
        await RunAsAdminAsync("user update dora --allow-add external.volumes=nas");
        var privileged = await PlanAsync(user, UsesNas);

        Assert.All([foreign, privileged], refused => Assert.Equal(ExitCode.Unauthorised, refused.ExitCode));
        Assert.DoesNotContain("PLANTED", foreign.Error + privileged.Error, StringComparison.Ordinal);
        Assert.Contains("--allow-add 'volumes.existing=nas'", privileged.Error, StringComparison.Ordinal);
        await RunAsAdminAsync("user update dora --allow-add volumes.existing=nas");
        Assert.Equal(ExitCode.Ok, (await PlanAsync(user, UsesNas)).ExitCode);
    }

    [Fact]
    public async Task A_stack_role_mounts_its_project_but_no_folder_of_a_node()
    {
        var user = await CreateUserAsync("deployer:shop");
        await PlanAsync(user, "services: {web: {image: a, volumes: ['./compose.yaml:/file:ro', './data:/data']}}");

        var inPlace = await user.RunAsync("plan", "shop", "--in-place", _rig.Store.Current.Nodes.First().Name);
        var deploy = await user.RunAsync("deploy", "shop", "--detach");

        Assert.Equal(ExitCode.Unauthorised, inPlace.ExitCode);
        Assert.True(deploy.ExitCode == ExitCode.Ok, deploy.Error);
    }

    [Theory]
    [InlineData("'./data:/data'", ExitCode.Ok)]
    [InlineData("'/srv/data:/data'", ExitCode.Unauthorised)]
    [InlineData("'./data:/data', './data/inner:/inner'", ExitCode.Unauthorised)]
    public async Task A_stack_role_keeps_only_a_plain_folder_of_the_project_on_a_node(string mounts, int exitCode)
    {
        var user = await CreateUserAsync("deployer:shop");
        await PlanAsync(user, $"services: {{web: {{image: a, volumes: [{mounts}]}}}}");
        await RunAsAdminAsync($"deploy shop --in-place {_rig.Store.Current.Nodes.First().Name}");

        var plan = await PlanAsync(user, "services: {web: {image: b, volumes: ['./data:/data']}}");

        Assert.Equal(exitCode, plan.ExitCode);
    }

    private static string ComposeRoute(string fields) =>
        $"services: {{web: {{image: a, x-gantry: {{ingress: {{port: 80, {fields}}}}}}}}}";

    private async Task DeployAsAdminAsync(string stack, string compose)
    {
        await _rig.CallAsync(StackApi.Deploy.Bind(stack, ApiRig.Compose(compose)));
        await _rig.WaitUntilFinishedAsync();
    }

    private CliRun CreateClient() =>
        new(home: _folder.FullName) { Clock = TimeProvider.System, ["GANTRY_HOST"] = $"unix://{_rig.SocketPath}" };

    private async Task<string> RunAsAdminAsync(string command)
    {
        var result = await CreateClient().RunAsync(command.Split(' '));
        Assert.True(result.ExitCode == ExitCode.Ok, result.Error);
        return result.Out.Trim();
    }

    private async Task<CliRun> CreateUserAsync(string role)
    {
        await RunAsAdminAsync($"user create dora --role {role} --no-password");
        var client = CreateClient();
        client["GANTRY_TOKEN"] = await RunAsAdminAsync("token create ci --user dora");
        return client;
    }

    private async Task<CliResult> PlanAsync(CliRun user, string compose)
    {
        await File.WriteAllTextAsync(
            Path.Combine(_folder.FullName, "compose.yaml"),
            compose,
            TestContext.Current.CancellationToken
        );
        return await user.RunAsync("plan", "shop");
    }
}
