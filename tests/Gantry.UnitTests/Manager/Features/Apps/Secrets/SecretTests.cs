using System.Net;
using System.Text;
using Gantry.Client.Routes;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Model.Api;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.UnitTests.Manager.Transport;
using Microsoft.AspNetCore.Http;

namespace Gantry.UnitTests.Manager.Features.Apps.Secrets;

/// <summary>Secrets and configs over the API.</summary>
public sealed class SecretTests
{
    private const string Users = "services: {web: {image: web:1, secrets: [key]}}\nsecrets: {key: {external: true}}";

    private const string TemplateUser =
        "services: {web: {image: web:1, configs: [key], deploy: {labels: {zone: a}}}}\nconfigs: {key: {external: true, template_driver: golang}}";

    [Fact]
    public async Task Only_a_changed_value_creates_a_version_and_old_versions_are_removed()
    {
        await using var rig = await ApiRig.StartAsync();
        Assert.Equal(1, (await SetAsync(rig, "secrets", "0")).Version);
        Assert.Equal(1, (await SetAsync(rig, "secrets", "0")).Version);

        for (var i = 1; i < 12; i++)
            await SetAsync(rig, "secrets", $"{i}");

        Assert.Equal(
            Enumerable.Range(3, 10),
            rig.Store.Current.GetSecretVersions(SecretKind.Secret, "key").Select(v => v.Version)
        );
    }

    [Fact]
    public async Task A_new_value_names_the_services_that_restart_and_their_deployments()
    {
        await using var rig = await ApiRig.StartAsync();
        await SetAsync(rig, "secrets", "one");
        (await rig.DeployAsync("shop", Users)).Dispose();
        await rig.WaitUntilFinishedAsync();
        Assert.Empty((await SetAsync(rig, "secrets", "one")).Restarts);

        var changed = await SetAsync(rig, "secrets", "two");

        Assert.Equal(
            [new SecretRestart("shop_web", rig.Store.Current.GetDeployments("shop").Last().Id, "shop")],
            changed.Restarts
        );
    }

    [Fact]
    public async Task A_config_can_be_read_and_a_secret_cannot()
    {
        await using var rig = await ApiRig.StartAsync();
        await SetAsync(rig, "secrets", "hidden");
        await SetAsync(rig, "configs", "shown");

        Assert.Equal(
            "shown",
            Encoding.UTF8.GetString(Convert.FromBase64String((await ReadAsync(rig, "configs")).Value ?? ""))
        );
        Assert.Null((await ReadAsync(rig, "secrets")).Value);
    }

    [Fact]
    public async Task A_concurrent_change_is_not_overwritten()
    {
        await using var rig = await ApiRig.StartAsync();
        await SetAsync(rig, "secrets", "one");
        await SetAsync(rig, "secrets", "two");

        using var stale = await rig.SendAsync(HttpMethod.Put, "/v1/secrets/key", Body("three"), ("If-Match", "\"1\""));
        using var taken = await rig.SendAsync(HttpMethod.Put, "/v1/secrets/key", Body("three"), ("If-None-Match", "*"));

        Assert.Equal(
            (HttpStatusCode.PreconditionFailed, HttpStatusCode.PreconditionFailed),
            (stale.StatusCode, taken.StatusCode)
        );
        Assert.Equal(2, (await ReadAsync(rig, "secrets")).Version);
    }

    [Fact]
    public async Task A_rollback_stores_the_old_value_as_a_new_version_and_updates_the_services()
    {
        await using var rig = await ApiRig.StartAsync();
        await SetAsync(rig, "secrets", "one");
        await SetAsync(rig, "secrets", "two");
        (await rig.DeployAsync("shop", Users)).EnsureSuccessStatusCode().Dispose();
        await rig.WhenInServiceAsync("shop", 1);

        using (var response = await rig.SendAsync(SecretApi.RollBack(SecretKind.Secret).Bind("key", new())))
            Assert.Equal(
                (3, 1),
                await ApiRig.ReadAsync(response, ApiJsonContext.Default.SecretItem) is var item
                    ? (item.Version, item.RestoredVersion)
                    : default
            );
        Assert.Equal(
            rig.Store.Current.FindSecret(SecretKind.Secret, "key", 1)!.Fingerprint,
            rig.Store.Current.FindSecret(SecretKind.Secret, "key")!.Fingerprint
        );

        await rig.WaitUntilFinishedAsync();
        var use = Assert.Single((await rig.CallAsync(SecretApi.ListConsumers(SecretKind.Secret).Bind("key"))).Items);
        Assert.Equal(
            ("shop_web", 3, "shop_web.1", "n1", "running"),
            (use.Service, use.Version, use.Task, use.Node, use.State)
        );
        Assert.Equal(
            [(3, true, "shop_web"), (2, false, ""), (1, false, "")],
            (await rig.CallAsync(SecretApi.ListVersions(SecretKind.Secret).Bind("key"))).Items.Select(v =>
                (v.Version, v.IsCurrent, string.Join(' ', v.UsedBy))
            )
        );
    }

    [Fact]
    public async Task A_secret_that_only_the_ingress_reads_is_stored_and_updated_too()
    {
        await using var rig = await ApiRig.StartAsync();
        foreach (var users in (string[])["ann:x", "ann:x", "ann:y"])
        {
            var compose =
                "services: {web: {image: web:1, x-gantry: {ingress: {port: 80, basic_auth: users, tls: off}}}}\nsecrets: {users: {environment: USERS}}";
            var bundle = new Bundle(
                [new BundleFile("compose.yaml", compose)],
                [],
                new Dictionary<string, string> { ["USERS"] = users },
                []
            )
            {
                ProjectDirectory = "/srv/shop",
            };
            await rig.CallAsync(StackApi.Deploy.Bind("shop", new DeployRequest(bundle)));
        }

        Assert.Equal(2, rig.Store.Current.FindSecret(SecretKind.Secret, "shop_users")?.Version);
    }

    /// <summary>The server keeps the files of a deploy, with the values of that time.</summary>
    [Fact]
    public async Task Redeploying_the_stored_files_does_not_overwrite_a_newer_value()
    {
        await using var rig = await ApiRig.StartAsync();
        const string Compose =
            "services: {web: {image: web:1, pull_policy: never, configs: [key]}}\nconfigs: {key: {name: key, content: %}}";
        (await rig.DeployAsync("shop", Compose.Replace("%", "one", StringComparison.Ordinal)))
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WaitUntilFinishedAsync();
        await SetAsync(rig, "configs", "two");
        await rig.WaitUntilFinishedAsync();

        await rig.CallAsync(StackApi.Redeploy.Bind("shop"));
        await rig.WaitUntilFinishedAsync();
        Assert.Equal(2, (await ReadAsync(rig, "configs")).Version);

        // An explicit deploy of the file does apply the file's value.
        (await rig.DeployAsync("shop", Compose.Replace("%", "one", StringComparison.Ordinal)))
            .EnsureSuccessStatusCode()
            .Dispose();
        Assert.Equal(3, (await ReadAsync(rig, "configs")).Version);
    }

    [Theory]
    [InlineData("""{"version":7}""")]
    [InlineData("""{"version":1}""")]
    [InlineData("""{"version":3}""")]
    public async Task A_rollback_to_a_missing_version_or_to_the_same_value_is_refused(string body)
    {
        await using var rig = await ApiRig.StartAsync();
        foreach (var value in (string[])["one", "two", "one"])
            await SetAsync(rig, "configs", value);

        using var response = await rig.SendAsync(HttpMethod.Post, "/v1/configs/key/rollback", body);

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        Assert.Equal(3, (await ReadAsync(rig, "configs")).Version);
    }

    [Fact]
    public async Task Prune_removes_old_versions_that_no_task_uses_and_unused_secrets_only_when_asked()
    {
        await using var rig = await ApiRig.StartAsync();
        foreach (var value in (string[])["one", "two"])
        {
            await SetAsync(rig, "secrets", value);
            await SetAsync(rig, "secrets", value, "spare");
        }

        (await rig.DeployAsync("shop", Users)).EnsureSuccessStatusCode().Dispose();
        await rig.WhenInServiceAsync("shop", 1);
        await rig.WaitUntilFinishedAsync();

        Assert.Equal(("1", false), await PruneAsync(rig, "key", all: true));
        Assert.Equal(("", false), await PruneAsync(rig, "key", all: true));
        Assert.Equal(("1", false), await PruneAsync(rig, "spare", all: false));
        Assert.Equal(("2", true), await PruneAsync(rig, "spare", all: true));
        Assert.Equal(["key"], rig.Store.Current.Secrets.Select(s => s.Name));
        using var unknown = await rig.SendAsync(SecretApi.Prune(SecretKind.Secret).Bind("spare", new()));
        Assert.Equal(HttpStatusCode.NotFound, unknown.StatusCode);
    }

    [Fact]
    public async Task Prune_keeps_the_version_to_which_an_update_in_progress_may_return()
    {
        await using var rig = await ApiRig.StartAsync();
        await SetAsync(rig, "secrets", "one");
        (await rig.DeployAsync("shop", WithMonitor("24h"))).EnsureSuccessStatusCode().Dispose();
        await rig.WhenInServiceAsync("shop", 1);
        await SetAsync(rig, "secrets", "two");

        var needed = SecretConsumerFinder.GetNeededVersions(rig.Store.Current, SecretKind.Secret, "key");

        Assert.Equal([1, 2], needed.Order());
        (await rig.DeployAsync("shop", WithMonitor("1ms"))).EnsureSuccessStatusCode().Dispose();
        await rig.WaitUntilAsync(state =>
            SecretConsumerFinder.GetNeededVersions(state, SecretKind.Secret, "key").SequenceEqual([2])
        );

        static string WithMonitor(string monitor) =>
            Users.Replace(
                "web:1,",
                $"web:1, deploy: {{update_config: {{monitor: {monitor}}}}},",
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task A_template_that_no_task_could_expand_is_refused_with_its_line()
    {
        await using var rig = await ApiRig.StartAsync();
        await SetAsync(rig, "configs", "one\n{{if .Task.Slot}}");

        using (var rejected = await rig.DeployAsync("shop", TemplateUser))
            Assert.StartsWith(
                "Line 2 of the config key contains {{if .Task.Slot}}, ",
                (await ApiRig.ReadAsync(rejected, ApiJsonContext.Default.ApiProblem, mayFail: true)).Detail,
                StringComparison.Ordinal
            );
        await SetAsync(rig, "configs", "{{.Task.Slot}} {{.Service.Labels.zone}}");
        (await rig.DeployAsync("shop", TemplateUser)).EnsureSuccessStatusCode().Dispose();
        await rig.WhenInServiceAsync("shop", 1);

        using var missing = await rig.SendAsync(HttpMethod.Put, "/v1/configs/key", Body("{{secret \"none\"}}"));
        using var back = await rig.SendAsync(SecretApi.RollBack(SecretKind.Config).Bind("key", new()));
        Assert.Equal(
            (HttpStatusCode.UnprocessableEntity, HttpStatusCode.UnprocessableEntity),
            (missing.StatusCode, back.StatusCode)
        );
    }

    private static async Task<(string Versions, bool IsRemoved)> PruneAsync(ApiRig rig, string name, bool all)
    {
        using var response = await rig.SendAsync(
            HttpMethod.Post,
            $"/v1/secrets/{name}/prune",
            $$"""{"all":{{(all ? "true" : "false")}}}"""
        );
        var pruned = await ApiRig.ReadAsync(response, ApiJsonContext.Default.SecretPruneResult);
        return (string.Join(' ', pruned.Versions), pruned.IsRemoved);
    }

    private static string Body(string value) =>
        $$"""{"value":"{{Convert.ToBase64String(Encoding.UTF8.GetBytes(value))}}"}""";

    private static async Task<SecretItem> SetAsync(ApiRig rig, string kind, string value, string name = "key")
    {
        using var response = await rig.SendAsync(HttpMethod.Put, $"/v1/{kind}/{name}", Body(value));
        Assert.Equal(StatusCodes.Status200OK, (int)response.StatusCode);
        return await ApiRig.ReadAsync(response, ApiJsonContext.Default.SecretItem);
    }

    private static async Task<SecretItem> ReadAsync(ApiRig rig, string kind)
    {
        using var response = await rig.SendAsync(HttpMethod.Get, $"/v1/{kind}/key");
        return await ApiRig.ReadAsync(response, ApiJsonContext.Default.SecretItem);
    }
}
