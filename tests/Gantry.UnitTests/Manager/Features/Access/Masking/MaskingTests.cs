using System.Net;
using System.Text;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Secrets;
using Gantry.UnitTests.Manager.Features.Access.Users;
using Gantry.UnitTests.Manager.Transport;
using Microsoft.AspNetCore.Routing;

namespace Gantry.UnitTests.Manager.Features.Access.Masking;

/// <summary>S39: a role that cannot run commands in containers reads no value of an environment or a variable.</summary>
public sealed class MaskingTests
{
    /// <summary>A part of every value that must stay hidden.</summary>
    private const string Marker = "zq7";

    private const string File = """
        services:
          web:
            image: web:${TAG}
            command: serve --verbose --password ${PASSWORD} --pin=${PIN} --phrase ${PHRASE} ${UNSET:-zq7default} --key ${LONG}
            environment:
              WRITTEN: zq7written
              URL: postgres://shop:${PASSWORD}@db/shop
              MODE: replicated
            labels: ['team=sales', 'token=${PIN}', 'key.${PASSWORD}=1']
            healthcheck: {test: 'check ${PIN}', disable: false}
            post_start: [{command: 'login ${PIN} ${LONG}', environment: {HOOK: zq7}}]
            logging: {driver: json-file, options: {tag: '${PIN}'}}
            ports: ['${PORT}:80']
            configs: [shop]
            volumes: ['data:/data']
            deploy: {labels: {owner: '${PIN}'}}
            x-gantry:
              ingress: {host: '${DOMAIN}', port: 80, headers: {request: {X-Key: '${PIN}'}}}
          nightly:
            image: web:1
            command: [report, '${PIN}']
            deploy: {labels: {token: '${PIN}'}}
            x-gantry: {cron: {schedule: '@yearly'}}
        configs:
          shop:
            name: shop
            content: |
              listen = 80
              pin = ${PIN}
        volumes:
          data: {labels: {token: '${PIN}'}}
        networks:
          default: {labels: {token: '${PIN}'}}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("viewer")]
    [InlineData("viewer:shop")]
    public async Task No_route_shows_a_value_to_a_viewer(string role)
    {
        await using var rig = await StartRigAsync();
        var viewer = await UserTests.CreateTokenAsync(rig, "vera", role);

        List<string> withValues = [];
        foreach (var path in ListPaths(rig))
        {
            Assert.DoesNotContain(Marker, $"{path}: {await ReadAsync(rig, path, viewer)}", StringComparison.Ordinal);
            if ((await ReadAsync(rig, path, authorization: null)).Contains(Marker, StringComparison.Ordinal))
                withValues.Add(path);
        }

        // The search finds the values where an administrator has them.
        string[] expected =
        [
            "/v1/configs/shop",
            "/v1/events",
            "/v1/events?watch=true",
            "/v1/ingress-routes",
            "/v1/jobs",
            "/v1/networks",
            "/v1/services?watch=true",
            "/v1/services/web",
            "/v1/stacks/shop/config",
            "/v1/stacks/shop/diff",
            "/v1/tasks",
            "/v1/volumes",
        ];
        Assert.Empty(expected.Except(withValues));
        using var plan = await rig.DeployAsync("shop", CreateRequest("c"), "?dryRun=true", ("Authorization", viewer));
        Assert.Equal(HttpStatusCode.Forbidden, plan.StatusCode);
    }

    [Fact]
    public async Task Values_stay_hidden_after_their_stack_is_removed_and_after_it_is_created_again()
    {
        await using var rig = await StartRigAsync();
        var viewer = await UserTests.CreateTokenAsync(rig, "vera", "viewer");
        await rig.CallAsync(StackApi.Remove.Bind("shop"));
        await rig.WaitUntilFinishedAsync();
        Assert.DoesNotContain(Marker, await ReadAsync(rig, "/v1/events", viewer), StringComparison.Ordinal);

        (await rig.DeployAsync("shop", ApiRig.Compose("services: {web: {image: 'web:1'}}"))).Dispose();

        Assert.DoesNotContain(Marker, await ReadAsync(rig, "/v1/events", viewer), StringComparison.Ordinal);
        Assert.Contains(Marker, await ReadAsync(rig, "/v1/events", authorization: null), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_value_that_an_update_has_set_stays_hidden_after_the_next_one()
    {
        await using var rig = await StartRigAsync();
        var viewer = await UserTests.CreateTokenAsync(rig, "vera", "viewer");
        foreach (var value in (string[])["zq7first", "zq7second"])
            await rig.CallAsync(
                ServiceApi.Update.Bind(
                    "shop_web",
                    new ServiceUpdateRequest { EnvAdd = new Dictionary<string, string> { ["P"] = value } }
                )
            );
        await RecordEventAsync(rig, "shop_web.1 failed: zq7first is wrong");

        Assert.DoesNotContain(Marker, await ReadAsync(rig, "/v1/events", viewer), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_viewer_sees_images_hosts_ports_counts_and_what_the_file_has_without_variables()
    {
        await using var rig = await StartRigAsync();
        rig.Rights = AccessLevel.Read;

        var service = await rig.CallAsync(ServiceApi.Get.Bind("shop_web"));
        var config = await ReadAsync(rig, "/v1/configs/shop", authorization: null);

        var container = service.Spec.Container;
        Assert.Equal(("web:release-1", 1), (service.Image, service.Wanted));
        Assert.Equal("shop.example.com", service.Spec.Ingress.Single().Hosts.Single());
        Assert.Equal(8080, service.Spec.Ports.Single().Published);
        Assert.Equal(["serve", "--verbose", "--password", MaskedValue.Text], container.Command!.Take(4));
        Assert.Equal("sales", container.Labels["team"]);
        Assert.Equal(MaskedValue.Text, container.Environment["MODE"]);
        Assert.Contains($"listen = 80\n{MaskedValue.Text}", config, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deployer_sees_the_values_of_the_own_stack_only()
    {
        await using var rig = await StartRigAsync();
        (await rig.DeployAsync("blog", "services: {app: {image: app:1, environment: {KEY: own-value}}}")).Dispose();
        await rig.WhenInServiceAsync("blog", 1);
        var dora = await UserTests.CreateTokenAsync(rig, "dora", "deployer:blog");
        (await rig.SendAsync(HttpMethod.Put, "/v1/users/dora", """{"roles":["deployer:blog","viewer"]}"""))
            .EnsureSuccessStatusCode()
            .Dispose();

        var services = await ReadAsync(rig, "/v1/services", dora);

        Assert.Contains("own-value", services, StringComparison.Ordinal);
        Assert.Contains("shop_web", services, StringComparison.Ordinal);
        Assert.DoesNotContain(Marker, services, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_watch_masks_the_values_of_a_later_deploy()
    {
        await using var rig = await StartRigAsync();
        var viewer = await UserTests.CreateTokenAsync(rig, "vera", "viewer");
        using var watch = await rig.SendAsync(HttpMethod.Get, "/v1/events?watch=true", null, ("Authorization", viewer));

        await DeployAsync(rig, "c");
        await RecordEventAsync(rig, "The last event has zq7password-c.");

        using var reader = new StreamReader(await watch.Content.ReadAsStreamAsync(Ct));
        var line = "";
        while (!line.Contains("The last event", StringComparison.Ordinal))
            line = (await reader.ReadLineAsync(Ct))!;
        Assert.Contains($"has {MaskedValue.Text}.", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_masked_value_is_never_saved()
    {
        await using var rig = await StartRigAsync();
        var update = $$$"""{"envAdd":{"URL":"{{{MaskedValue.Text}}}"}}""";
        var config = new PutSecretRequest(Encoding.UTF8.GetBytes($"pin = {MaskedValue.Text}"));

        HttpResponseMessage[] responses =
        [
            await rig.DeployAsync("shop", $"services: {{web: {{image: web:1, command: ['{MaskedValue.Text}']}}}}"),
            await rig.SendAsync(HttpMethod.Post, "/v1/services/shop_web/update", update),
            await rig.SendAsync(SecretApi.Put(SecretKind.Config).Bind("shop", config)),
        ];

        foreach (var response in responses)
        {
            using (response)
            {
                Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
                Assert.Contains(
                    MaskedValue.Text,
                    await response.Content.ReadAsStringAsync(Ct),
                    StringComparison.Ordinal
                );
            }
        }
    }

    private static async Task<ApiRig> StartRigAsync()
    {
        var rig = await ApiRig.StartAsync();
        await DeployAsync(rig, "a");
        await DeployAsync(rig, "b");
        await RecordEventAsync(rig, "shop_web.1 failed: zq7password-a and zq7written are wrong: mysql -pzq7written");
        return rig;
    }

    private static async Task DeployAsync(ApiRig rig, string version)
    {
        using var response = await rig.DeployAsync("shop", CreateRequest(version));
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(Ct));
        await rig.WaitUntilFinishedAsync();
    }

    private static DeployRequest CreateRequest(string version)
    {
        var request = ApiRig.Compose(File);
        var variables = new Dictionary<string, string>
        {
            ["TAG"] = "release-1",
            ["DOMAIN"] = "shop.example.com",
            ["PORT"] = "8080",
            ["PASSWORD"] = $"zq7password-{version}",
            ["PIN"] = $"zq7{version}",
            ["PHRASE"] = "two zq7",
            ["LONG"] = $"{string.Concat(Enumerable.Repeat(Marker, 40))}{version}",
        };
        return request with { Bundle = request.Bundle with { Variables = variables } };
    }

    private static async Task RecordEventAsync(ApiRig rig, string message) =>
        await rig.Store.UpdateAsync(
            tx =>
            {
                tx.AddEvent(
                    new ClusterEvent(TimeProvider.System.GetUtcNow(), EventType.TaskCrashLoopOver, message)
                    {
                        Stack = "shop",
                    }
                );
                return true;
            },
            Ct
        );

    private static IEnumerable<string> ListPaths(ApiRig rig)
    {
        foreach (var endpoint in ((IEndpointRouteBuilder)rig.App).DataSources.SelectMany(source => source.Endpoints))
        {
            var route = endpoint.Metadata.GetMetadata<RouteMetadata>()!;
            if (route.IsLink || !endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods.Contains("GET"))
                continue;
            var path = DryRunTests
                .FillPattern(((RouteEndpoint)endpoint).RoutePattern.RawText!)
                .Replace("/n2", "/n1", StringComparison.Ordinal)
                .Replace("old_data", "shop_data", StringComparison.Ordinal)
                .Replace("networks/back", "networks/shop_default", StringComparison.Ordinal);
            yield return path;
            if (route.CanWatch)
                yield return $"{path}?watch=true";
        }
    }

    /// <summary>Returns the body, or the first event of a watch. The content of a config is decoded.</summary>
    private static async Task<string> ReadAsync(ApiRig rig, string path, string? authorization)
    {
        using var response = await rig.SendAsync(
            HttpMethod.Get,
            path,
            null,
            authorization is null ? [] : [("Authorization", authorization)]
        );
        Assert.True(response.StatusCode != HttpStatusCode.InternalServerError, path);
        if (path == "/v1/configs/shop" && response.IsSuccessStatusCode)
        {
            var config = await ApiRig.ReadAsync(response, ApiJsonContext.Get<SecretItem>());
            return Encoding.UTF8.GetString(Convert.FromBase64String(config.Value!));
        }

        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(Ct));
        if (response.Content.Headers.ContentType?.MediaType != "text/event-stream")
            return await reader.ReadToEndAsync(Ct);
        while (await reader.ReadLineAsync(Ct) is { } line)
        {
            if (line.StartsWith("data: ", StringComparison.Ordinal))
                return line;
        }

        return "";
    }
}
