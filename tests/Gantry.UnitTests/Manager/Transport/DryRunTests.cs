using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Certificates;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Provisioning;
using Gantry.Model.Sources;
using Gantry.Model.Volumes;
using Gantry.Testing;
using Gantry.Wire;
using Gantry.Wire.Images;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>Tests a dry run of every mutating route.</summary>
public sealed partial class DryRunTests
{
    private const string Token = "aaaaaaaaaaaaaaaa";

    private static readonly SampleRepository Repository = SampleRepository.Start();

    /// <summary>The request body for each route. The test fails if a new route is missing here.</summary>
    internal static readonly IReadOnlyDictionary<string, string> Bodies = new Dictionary<string, string>
    {
        ["PUT /v1/stacks/{name}"] = JsonSerializer.Serialize(
            ApiRig.Compose("services: {web: {image: web:2}}"),
            ApiJsonContext.Default.DeployRequest
        ),
        ["DELETE /v1/stacks/{name}"] = "",
        ["POST /v1/stacks/{name}/stop"] = "",
        ["POST /v1/stacks/{name}/down"] = "",
        ["POST /v1/stacks/{name}/start"] = "",
        ["POST /v1/stacks/{name}/edits"] = """{"service":"web","domain":{"host":"new.example.com","port":80}}""",
        ["POST /v1/stacks/{name}/variables"] = """{"set":{"LEVEL":"debug"}}""",
        ["POST /v1/stacks/{name}/redeploy"] = "",
        ["POST /v1/stacks/{name}/rollback"] = "",
        ["POST /v1/stacks/{name}/key"] = "",
        ["PUT /v1/stacks/{name}/source"] = $$$"""{"settings":{"url":"{{{Repository.Url}}}"}}""",
        ["POST /v1/stacks/{name}/source/update"] = """{"ref":"main"}""",
        ["POST /v1/stacks/{name}/source/sync"] = "",
        ["POST /v1/stacks/{name}/source/poll"] = "",
        ["POST /v1/stacks/{name}/source/pause"] = "",
        ["POST /v1/stacks/{name}/source/resume"] = "",
        ["DELETE /v1/stacks/{name}/source"] = "",
        // Invalid, because a valid one is refused only where lego is missing.
        ["PUT /v1/dns-providers/{domain}"] = """{"settings":{"provider":""},"variables":{}}""",
        ["DELETE /v1/dns-providers/{domain}"] = "",
        ["POST /v1/deployments/{deployment}/abort"] = "",
        ["POST /v1/deployments/{deployment}/pause"] = "",
        ["POST /v1/deployments/{deployment}/promote"] = "",
        ["POST /v1/deployments/{deployment}/resume"] = "",
        ["POST /v1/services/{service}/rollback"] = "",
        ["POST /v1/services/{service}/scale"] = """{"replicas":3}""",
        ["POST /v1/services/{service}/update"] = """{"image":"web:2"}""",
        ["POST /v1/services/{service}/restart"] = "",
        ["DELETE /v1/services/{service}"] = "",
        ["POST /v1/services/{service}/runs"] = "",
        ["POST /v1/services/{service}/runs/cancel"] = "{}",
        ["POST /v1/services/{service}/run-once"] = """{"command":["true"]}""",
        ["POST /v1/services/{service}/suspend"] = "",
        ["POST /v1/services/{service}/resume"] = "",
        ["POST /v1/tasks"] = """{"name":"once","image":"web:1"}""",
        ["POST /v1/tasks/{task}/stop"] = "",
        ["DELETE /v1/tasks/{task}"] = "",
        ["POST /v1/images/remove"] = """{"image":"gantry.internal/shop/web:1"}""",
        ["PUT /v1/notifications/{channel}"] = """{"type":"webhook","url":"https://example.test"}""",
        ["POST /v1/notifications/{channel}/test"] = "",
        ["DELETE /v1/notifications/{channel}"] = "",
        ["PUT /v1/silences/{subject}"] = """{"duration":"01:00:00"}""",
        ["DELETE /v1/silences/{subject}"] = "",
        ["PUT /v1/audit/forwarding"] = """{"address":"tcp://syslog.test"}""",
        ["POST /v1/volumes"] = """{"name":"files"}""",
        ["POST /v1/services/{service}/ingress/create"] = """{"route":"a.test"}""",
        ["POST /v1/services/{service}/ingress/update"] = """{"route":"a.test"}""",
        ["POST /v1/services/{service}/ingress/remove"] = """{"route":"a.test"}""",
        ["POST /v1/networks"] = """{"name":"front"}""",
        ["DELETE /v1/networks/{network}"] = "",
        ["POST /v1/nodes/{node}/update"] = """{"availability":"drain","labelAdd":{"zone":"eu"}}""",
        ["POST /v1/nodes/{node}/declare-lost"] = "",
        ["DELETE /v1/nodes/{node}"] = "",
        ["POST /v1/nodes/{node}/reboot"] = "{}",
        ["POST /v1/operations/{operation}/retry"] = "",
        ["POST /v1/operations/{operation}/cancel"] = "",
        ["PUT /v1/shared-volumes/{resource}"] = """{"nodes":["n1"],"manifest":"lab"}""",
        ["DELETE /v1/shared-volumes/{resource}"] = "",
        ["PUT /v1/s3-stores/{resource}"] = """{"nodes":["n1"],"s3":{}}""",
        ["DELETE /v1/s3-stores/{resource}"] = "",
        ["PUT /v1/swarms/{resource}"] = """{"nodes":["n1"]}""",
        ["DELETE /v1/swarms/{resource}"] = "",
        ["POST /v1/swarms/{resource}/stacks"] = JsonSerializer.Serialize(
            new SwarmDeployRequest("demo", ApiRig.Compose("services: {}").Bundle),
            ApiJsonContext.Default.SwarmDeployRequest
        ),
        ["PUT /v1/k3s-clusters/{resource}"] =
            $$$"""{"nodes":["n1"],"release":{"version":"v1.34.3+k3s1","checksums":["{{{new string('0', 64)}}}"]}}""",
        ["DELETE /v1/k3s-clusters/{resource}"] = "",
        ["POST /v1/imports"] = """{"source":"compose","node":"n1"}""",
        ["POST /v1/imports/undo"] = """{"source":"compose","node":"n1"}""",
        ["POST /v1/cluster/upgrade"] = """{"checksum":"00"}""",
        ["POST /v1/cluster/update"] = """{"strategy":"epvm"}""",
        ["POST /v1/cluster/copy/resume"] = "",
        ["POST /v1/cluster/restore/confirm"] = "{}",
        ["POST /v1/backups/recovery-key"] = "",
        ["POST /v1/backups/recovery-key/rotate"] = "",
        ["POST /v1/backups/run"] = "{}",
        ["POST /v1/backups/verify"] = "{}",
        ["POST /v1/backups/restore"] = """{"target":"old_data"}""",
        ["DELETE /v1/backups/{backup}"] = "",
        ["POST /v1/backups/{backup}/load"] = """{"command":"psql"}""",
        ["POST /v1/backups/{backup}/pin"] = "",
        ["POST /v1/backups/{backup}/unpin"] = "",
        ["POST /v1/backups/{backup}/accept-shrink"] = "",
        ["POST /v1/volumes/{volume}/failover"] = "{}",
        ["POST /v1/stacks/{name}/chunks"] = """{"chunks":["AQ=="]}""",
        ["POST /v1/backups/settings"] = """{"keep":3}""",
        ["POST /v1/ca/rotate"] = "{}",
        ["POST /v1/rebalance"] = """{"moves":3}""",
        ["PUT /v1/registries/{host}"] = """{"username":"ann","password":"new"}""",
        ["DELETE /v1/registries/{host}"] = "",
        ["PUT /v1/certificates/{name}"] = JsonSerializer.Serialize(
            TestCertificate.Create("a.test"),
            ApiJsonContext.Default.PutCertificateRequest
        ),
        ["DELETE /v1/certificates/{name}"] = "",
        ["POST /v1/services/{service}/ingress/pause"] = "",
        ["POST /v1/services/{service}/ingress/resume"] = "",
        ["PUT /v1/secrets/{name}"] = """{"value":"bmV3"}""",
        ["DELETE /v1/secrets/{name}"] = "",
        ["PUT /v1/configs/{name}"] = """{"value":"bmV3"}""",
        ["DELETE /v1/configs/{name}"] = "",
        ["POST /v1/secrets/{name}/rollback"] = """{"version":1}""",
        ["POST /v1/secrets/{name}/prune"] = """{"all":true}""",
        ["POST /v1/configs/{name}/rollback"] = "{}",
        ["POST /v1/configs/{name}/prune"] = "{}",
        ["POST /v1/images/prune"] = "",
        ["POST /v1/data-key/rotate"] = "",
        ["POST /v1/unlock"] = """{"passphrase":"word"}""",
        ["POST /v1/join-tokens"] = """{"role":"worker","lifeSeconds":600,"uses":2}""",
        ["DELETE /v1/join-tokens/{joinToken}"] = "",
        ["DELETE /v1/volumes/{volume}"] = "",
        ["POST /v1/volumes/{volume}/move"] = """{"to":"n1"}""",
        ["DELETE /v1/volumes/{volume}/move"] = "",
        ["POST /v1/volumes/{volume}/use"] = """{"node":"n1"}""",
        ["POST /v1/volumes/{volume}/reset"] = "{}",
        ["PUT /v1/users/{user}"] = """{"roles":["operator"]}""",
        ["DELETE /v1/users/{user}"] = "",
        ["PUT /v1/groups/{group}"] = """{"roles":["viewer"]}""",
        ["DELETE /v1/groups/{group}"] = "",
        ["POST /v1/cluster/promote"] = """{"nodes":["n1"]}""",
        ["POST /v1/cluster/demote"] = """{"nodes":["n1"]}""",
        ["POST /v1/cluster/transfer-leader"] = """{"nodes":["n2"]}""",
        ["POST /v1/cluster/recover"] = "",
        ["POST /v1/first-user-code"] = "",
        ["POST /v1/me/totp"] = """{"password":"old password","otp":"000000"}""",
        ["POST /v1/me/password"] = """{"current":"old password","new":"new password"}""",
        ["POST /v1/credentials"] = """{"kind":"token","name":"ci","user":"ann"}""",
        ["DELETE /v1/credentials/{credential}"] = "",
    };

    [Fact]
    public async Task A_dry_run_never_changes_the_store()
    {
        await using var rig = await PrepareRigAsync();

        foreach (var (method, pattern) in Changes(rig))
        {
            Assert.True(
                Bodies.TryGetValue($"{method} {pattern}", out var body),
                $"{method} {pattern} has no body here"
            );
            if (pattern.EndsWith("/start", StringComparison.Ordinal))
                await StopAsync(rig);
            var revision = rig.Store.Current.Revision;

            using var response = await rig.SendAsync(
                method,
                $"{FillPattern(pattern)}?dryRun=true",
                body.Length > 0 ? body : null
            );

            var text = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
            Assert.True(
                response.StatusCode
                    == (
                        NeedsRollout(pattern)
                        || NeedsTrouble(method, pattern)
                        || NeedsManagers(pattern)
                        || NeedsStandaloneService(pattern)
                            ? HttpStatusCode.UnprocessableEntity
                        : NeedsMissingObject(pattern) ? HttpStatusCode.NotFound
                        : pattern == "/v1/swarms/{resource}/stacks" ? HttpStatusCode.Conflict
                        : pattern == "/v1/tasks" ? HttpStatusCode.NoContent
                        : HttpStatusCode.OK
                    ),
                $"{method} {pattern} answered {(int)response.StatusCode}: {text}"
            );
            Assert.True(
                revision == rig.Store.Current.Revision,
                $"{method} {pattern} moved the store from {revision} to {rig.Store.Current.Revision}"
            );
            if (text.Contains("\"plan\"", StringComparison.Ordinal))
                Assert.False(
                    JsonSerializer.Deserialize(text, ApiJsonContext.Default.StackChangeResponse)!.Plan.IsEmpty,
                    $"{method} {pattern} says that nothing would change"
                );
        }
    }

    [Fact]
    public async Task Every_mutating_route_declares_dry_run_support()
    {
        await using var rig = await ApiRig.StartAsync();

        Assert.Equal(
            Bodies.Keys.Order(StringComparer.Ordinal),
            Changes(rig).Select(c => $"{c.Method} {c.Pattern}").Order(StringComparer.Ordinal)
        );
        Assert.All(Endpoints(rig).Where(e => e.Methods.Any(IsChange)), e =>
            Assert.Contains("dryRun", e.Rule.Query.Select(q => q.Name))
        );
    }

    [Fact]
    public async Task A_dry_run_of_a_nodes_update_shows_the_node_as_it_would_be()
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/nodes/n1/update?dryRun=true",
            Bodies["POST /v1/nodes/{node}/update"]
        );

        var shown = await ApiRig.ReadAsync(response, ApiJsonContext.Default.NodeItem);
        Assert.Equal((NodeAvailability.Drain, "eu"), (shown.Availability, shown.Labels["zone"]));
        Assert.Equal(NodeAvailability.Active, rig.Store.Current.FindNode("n1")!.Availability);
    }

    [Fact]
    public async Task A_dry_run_of_a_login_does_not_contact_the_registry()
    {
        await using var rig = await ApiRig.StartAsync();
        var tries = 0;
        rig.Worker = _ =>
        {
            tries++;
            return new MemoryStream();
        };

        using var response = await rig.SendAsync(
            HttpMethod.Put,
            "/v1/registries/r.example?dryRun=true",
            """{"username":"ann","password":"new"}"""
        );
        using var invalid = await rig.SendAsync(
            HttpMethod.Put,
            "/v1/registries/r$example?dryRun=true",
            """{"username":"ann","password":"new"}"""
        );

        Assert.Equal("ann", (await ApiRig.ReadAsync(response, ApiJsonContext.Default.RegistryItem)).Username);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, invalid.StatusCode);
        Assert.Equal(0, tries);
    }

    private static bool NeedsStandaloneService(string pattern) =>
        pattern.Split('/') is [.., "ingress", "create" or "update" or "remove"];

    // No volume here has lost its data, or is moving, n2 is down, no binary was uploaded, no user has an authenticator, and the cluster is not being restored.
    private static bool NeedsTrouble(HttpMethod method, string pattern) =>
        $"{method} {pattern}"
            is "POST /v1/volumes/{volume}/reset"
                or "POST /v1/nodes/{node}/reboot"
                or "POST /v1/me/totp"
                or "PUT /v1/dns-providers/{domain}"
                or "POST /v1/cluster/upgrade"
                or "DELETE /v1/volumes/{volume}/move"
                or "POST /v1/cluster/copy/resume"
                or "POST /v1/cluster/restore/confirm";

    internal static async Task<ApiRig> PrepareRigAsync()
    {
        var rig = await ApiRig.StartAsync();
        rig.Worker = command =>
            command is NodeCommand.ReadInventory
                ? "{}"u8.ToArray()
                : ScriptedWorker.ResolveImages(command, $"sha256:{new string('1', 64)}");
        await rig.DeployShopAsync();
        (
            await rig.DeployAsync(
                "shop",
                "services: {web: {image: web:1, x-gantry: {ingress: {host: a.test, port: 80}}}, nightly: {image: web:1, deploy: {placement: {constraints: [node.hostname == none]}}, x-gantry: {ingress: {host: b.test, port: 80}, cron: {schedule: '@yearly'}}}}"
            )
        ).Dispose();
        await rig.WaitUntilFinishedAsync();
        (await rig.SendAsync(HttpMethod.Put, "/v1/registries/r.example", """{"username":"ann","password":"old"}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        foreach (var pattern in (string[])["/v1/notifications/{channel}", "/v1/silences/{subject}"])
            (await rig.SendAsync(HttpMethod.Put, FillPattern(pattern), Bodies[$"PUT {pattern}"]))
                .EnsureSuccessStatusCode()
                .Dispose();
        (await rig.SendAsync(HttpMethod.Put, "/v1/shared-volumes/other", """{"nodes":["n1"]}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        foreach (var pattern in ResourceKindNames.All.Select(kind => $"/v1/{kind.Path}/{{resource}}"))
            (await rig.SendAsync(HttpMethod.Put, FillPattern(pattern), Bodies[$"PUT {pattern}"]))
                .EnsureSuccessStatusCode()
                .Dispose();
        foreach (var id in (int[])[1, 3, 4, 5])
            (await rig.SendAsync(HttpMethod.Post, $"/v1/operations/{id}/cancel")).EnsureSuccessStatusCode().Dispose();
        var index = $$"""{"schemaVersion":2,"mediaType":"{{ManifestDocument.OciIndex}}"}""";
        (await rig.SendAsync(HttpMethod.Put, "/v2/shop/web/manifests/1", index)).EnsureSuccessStatusCode().Dispose();
        (await rig.SendAsync(HttpMethod.Post, "/v1/networks", """{"name":"back"}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        (await rig.SendAsync(HttpMethod.Put, "/v1/groups/staff", Bodies["PUT /v1/groups/{group}"]))
            .EnsureSuccessStatusCode()
            .Dispose();
        (await rig.SendAsync(HttpMethod.Put, "/v1/users/ann", """{"roles":["viewer"],"password":"old password"}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        (await rig.SendAsync(HttpMethod.Post, "/v1/credentials", Bodies["POST /v1/credentials"]))
            .EnsureSuccessStatusCode()
            .Dispose();
        (await rig.SendAsync(HttpMethod.Put, "/v1/certificates/shop", Bodies["PUT /v1/certificates/{name}"]))
            .EnsureSuccessStatusCode()
            .Dispose();
        foreach (
            var (kind, value) in from kind in (string[])["secrets", "configs"]
            from value in (string[])["b2xk", "b2xkZXI="]
            select (kind, value)
        )
            (await rig.SendAsync(HttpMethod.Put, $"/v1/{kind}/shop", $$"""{"value":"{{value}}"}"""))
                .EnsureSuccessStatusCode()
                .Dispose();
        await rig.Store.UpdateAsync(
            tx =>
            {
                var gone = tx.State.FindNode("n1")! with
                {
                    Id = NodeId.Parse("bbbbbbbbbbbbbbbb"),
                    Name = "n2",
                    Index = 1,
                    State = NodeState.Down,
                    KeyHash = "ab",
                };
                tx.Put(gone);
                var empty = rig.App.Services.GetRequiredService<DataKeyCipher>().Seal("{}"u8.ToArray());
                tx.Put(new GitSource("shop", new GitSettings(Repository.Url), empty) { Commit = Repository.Commit });
                tx.Put(new DnsProvider("example.com", new DnsProviderSettings("rfc2136"), empty));
                tx.Put(tx.State.FindNode("n1")! with { MadeVolumes = [new VolumeSpec("old_data")] });
            },
            TestContext.Current.CancellationToken
        );
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(
                    new JoinToken(
                        JoinTokenId.Parse(Token),
                        NodeRole.Worker,
                        [],
                        TimeProvider.System.GetUtcNow(),
                        TimeProvider.System.GetUtcNow(),
                        1,
                        "ann"
                    )
                ),
            TestContext.Current.CancellationToken
        );
        (await rig.SendAsync(HttpMethod.Post, "/v1/services/nightly/runs")).EnsureSuccessStatusCode().Dispose();
        await rig.WaitUntilAsync(state => state.Tasks.Any(t => t.Run == 1 && t.Observed.IsUnschedulable));
        return rig;
    }

    // There is no update in progress here: release-paused.txt and ReleaseTests have one.
    private static bool NeedsRollout(string pattern) => pattern.Contains("{deployment}", StringComparison.Ordinal);

    // There is only one manager here: MembershipTests has several.
    private static bool NeedsManagers(string pattern) =>
        pattern is "/v1/cluster/demote" or "/v1/cluster/transfer-leader" or "/v1/cluster/recover";

    private static async Task StopAsync(ApiRig rig)
    {
        (await rig.SendAsync(HttpMethod.Post, "/v1/stacks/shop/stop")).EnsureSuccessStatusCode().Dispose();
        await rig.WaitUntilAsync(state =>
            state.Deployments.All(d => d.State == DeploymentState.Succeeded) && state.Tasks.All(t => t.HasEnded)
        );
    }

    private static IEnumerable<(HttpMethod Method, string Pattern)> Changes(ApiRig rig) =>
        from endpoint in Endpoints(rig)
        from method in endpoint.Methods.Where(IsChange)
        orderby endpoint.Pattern.EndsWith("/start", StringComparison.Ordinal), endpoint.Pattern, method
        select (new HttpMethod(method), endpoint.Pattern);

    // CONNECT is HTTP/2's way to begin exec's web socket: a stream, not a change of the store.
    private static bool IsChange(string method) => method != HttpMethods.Get && method != HttpMethods.Connect;

    private static IEnumerable<(string Pattern, IReadOnlyList<string> Methods, RouteMetadata Rule)> Endpoints(
        ApiRig rig
    ) =>
        from endpoint in rig.App.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
        let rule = endpoint.Metadata.GetRequiredMetadata<RouteMetadata>()
        where !rule.IsLink

        // Logins have no dry run.
        where !endpoint.RoutePattern.RawText!.StartsWith("/v1/log", StringComparison.Ordinal)
        select (
            endpoint.RoutePattern.RawText!,
            endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods,
            rule
        );

    private static bool NeedsMissingObject(string pattern) =>
        pattern.StartsWith("/v1/imports", StringComparison.Ordinal)
        || pattern is "/v1/backups/restore" or "/v1/volumes/{volume}/failover"
        || pattern.StartsWith("/v1/backups/{backup}", StringComparison.Ordinal);

    internal static string FillPattern(string pattern) =>
        pattern
            .Replace("{name}", "shop", StringComparison.Ordinal)
            .Replace("{deployment}", "shop", StringComparison.Ordinal)
            .Replace("{service}", JobVerb().IsMatch(pattern) ? "nightly" : "web", StringComparison.Ordinal)
            .Replace("{backup}", "0123456789", StringComparison.Ordinal)
            .Replace("{domain}", "example.com", StringComparison.Ordinal)
            .Replace("{channel}", "ops", StringComparison.Ordinal)
            .Replace("{subject}", "all", StringComparison.Ordinal)
            .Replace("{task}", "web.1", StringComparison.Ordinal)
            .Replace("{network}", "back", StringComparison.Ordinal)
            .Replace("{joinToken}", Token, StringComparison.Ordinal)
            .Replace("{user}", "ann", StringComparison.Ordinal)
            .Replace("{group}", "staff", StringComparison.Ordinal)
            .Replace("{credential}", "ci", StringComparison.Ordinal)
            .Replace("{node}", "n2", StringComparison.Ordinal)
            .Replace("{volume}", "old_data", StringComparison.Ordinal)
            .Replace(
                "{operation}",
                pattern.EndsWith("/retry", StringComparison.Ordinal) ? "1" : "2",
                StringComparison.Ordinal
            )
            .Replace("{resource}", "lab", StringComparison.Ordinal)
            .Replace("{host}", "r.example", StringComparison.Ordinal);

    [GeneratedRegex("/(runs|runs/cancel|suspend|resume)$")]
    private static partial Regex JobVerb();
}
