using System.Net;
using System.Net.Http.Json;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Dispatch;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Model.Users;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Queries;
using Gantry.UnitTests.Manager.Features.Access.Users;
using Gantry.UnitTests.Manager.Transport;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Changes;

/// <summary>
/// S24, S25, S31 and S55: a deployer cannot gain access to a node, through their own stack or through another user's
/// deploy.
/// </summary>
public sealed class StackHostPrivilegeDetectorTests
{
    private const string Plain =
        "services: {web: {image: a, environment: {A: b}, volumes: ['v:/v', '/anonymous', {type: tmpfs, target: /t}], cap_add: [CHOWN], cap_drop: [ALL], security_opt: ['no-new-privileges:true'], sysctls: {net.core.somaxconn: 1}, ipc: private, logging: {driver: local, options: {max-size: 1m}}, network_mode: none}, beside: {image: a, network_mode: 'service:web'}}\nvolumes: {v: {driver_opts: {type: tmpfs, device: tmpfs, o: 'size=1m,uid=1'}}}";

    public static TheoryData<string, string> Reaching =>
        new()
        {
            { Web("volumes: ['/:/h']"), "services.web.volumes: / of the node" },
            { Web("volumes: ['/var/run/docker.sock:/s']"), "services.web.volumes: /var/run/docker.sock of the node" },
            { Web("volumes: ['/etc/..//:/h']"), "services.web.volumes: / of the node" },
            { Web("volumes: [{type: bind, source: /proc, target: /h}]"), "services.web.volumes: /proc of the node" },
            { Web("volumes: ['~/x:/h']"), "services.web.volumes: /home/ann/x of the node" },
            { Web("volumes: ['./x:/h:rslave']"), "services.web.volumes: /project/x of the node" },
            {
                "services: {base: {image: a, volumes: ['/etc:/h']}, web: {extends: base}}",
                "services.web.volumes: /etc of the node"
            },
            {
                Web("volumes: ['v:/v']") + "\n---\nservices: {web: {volumes: !override ['/etc:/h']}}",
                "services.web.volumes: /etc of the node"
            },
            { "include: [f]", "services.web.volumes: /etc of the node" },
            {
                Web("volumes: ['v:/v']") + "\nvolumes: {v: {driver_opts: {type: none, o: bind, device: /}}}",
                "volumes.shop_v: driver local with device=/, o=bind, type=none"
            },
            {
                Web("volumes: ['v:/v']")
                    + "\nvolumes: {v: {driver_opts: {type: overlay, device: overlay, o: 'lowerdir=/,upperdir=/u,workdir=/w'}}}",
                "volumes.shop_v: driver local"
            },
            {
                Web("volumes: ['v:/v']") + "\nvolumes: {v: {driver_opts: {type: nfs, o: addr=10.0.0.1, device: ':/'}}}",
                "volumes.shop_v: driver local"
            },
            {
                Web("volumes: ['v:/v']") + "\nvolumes: {v: {driver_opts: {type: tmpfs, o: bind, device: /srv}}}",
                "volumes.shop_v: driver local with device=/srv"
            },
            {
                Web("volumes: ['v:/v']")
                    + "\nvolumes: {v: {driver_opts: {type: tmpfs, o: 'size=1m,rbind', device: tmpfs}}}",
                "volumes.shop_v: driver local"
            },
            {
                Web("volumes: ['/srv:/h'], x-gantry: {cron: {schedule: '@daily'}}"),
                "services.web.volumes: /srv of the node"
            },
            { Web("volumes: ['/srv:/h'], deploy: {mode: replicated-job}"), "services.web.volumes: /srv of the node" },
            { Web("annotations: {team: blue}"), "services.web.annotations: team" },
            {
                Web("networks: [n]") + "\nnetworks: {n: {ipam: {config: [{subnet: 192.0.2.0/24}]}}}",
                "networks.shop_n: subnet 192.0.2.0/24"
            },
            { Web("cgroup: host"), "services.web.cgroup: host" },
            { Web("volumes: ['v:/v']") + "\nvolumes: {v: {driver: plugin}}", "volumes.shop_v: driver plugin" },
            {
                Web("secrets: [k]") + "\nsecrets: {k: {driver: vault, driver_opts: {path: root}}}",
                "services.web.secrets: of driver vault"
            },
            {
                "services: {web: {image: 'localhost:5000/a'}}",
                "services.web.image: registry localhost:5000 on the node"
            },
            {
                "services: {web: {image: '127.0.0.2:5000/a'}}",
                "services.web.image: registry 127.0.0.2:5000 on the node"
            },
            { "services: {web: {image: '0.0.0.0:5000/a'}}", "services.web.image: registry 0.0.0.0:5000 on the node" },
            {
                "services: {web: {image: '2130706433:5000/a'}}",
                "services.web.image: registry 2130706433:5000 on the node"
            },
            {
                "services: {web: {image: '0x7f000001:5000/a'}}",
                "services.web.image: registry 0x7f000001:5000 on the node"
            },
            {
                "services: {web: {image: 'registry.example/a'}}",
                "services.web.image: requests from the nodes to registry.example"
            },
            {
                Web("logging: {driver: syslog, options: {syslog-address: 'tcp://127.0.0.1:514'}}"),
                "services.web.logging: driver syslog with syslog-address=tcp://127.0.0.1:514"
            },
            { Web("logging: {driver: fluentd}"), "services.web.logging: driver fluentd" },
            { Web("gpus: all"), "services.web.devices: of driver any" },
            { Web("privileged: true"), "services.web.privileged: true" },
            { Web("cap_add: [ALL]"), "services.web.cap_add: ALL" },
            { Web("cap_add: [CAP_SYS_ADMIN]"), "SYS_ADMIN" },
            { Web("security_opt: ['apparmor=unconfined']"), "services.web.security_opt: apparmor=unconfined" },
            { Web("pid: host"), "services.web.pid: host" },
            { Web("ipc: host"), "services.web.ipc: host" },
            { Web("uts: host"), "services.web.uts: host" },
            { Web("userns_mode: host"), "services.web.userns_mode: host" },
            { Web("network_mode: host"), "services.web.network_mode: host" },
            { Web("devices: ['/dev/sda']"), "services.web.devices: /dev/sda" },
            { Web("device_cgroup_rules: ['b *:* rwm']"), "services.web.device_cgroup_rules: b *:* rwm" },
            { Web("sysctls: {kernel.shmmax: 1}"), "services.web.sysctls: kernel.shmmax" },
            { Web("cgroup_parent: /x"), "services.web.cgroup_parent: /x" },
            { Web("runtime: other"), "services.web.runtime: other" },
            { Web("pre_start: [{command: ['x'], privileged: true}]"), "services.web.pre_start.privileged: true" },
            { Web("use_api_socket: true"), "/var/run/docker.sock" },
            { Web("post_start: [{command: ['x'], privileged: true}]"), "services.web.post_start.privileged: true" },
            { Web("pre_stop: [{command: ['x'], privileged: true}]"), "services.web.pre_stop.privileged: true" },
            {
                Web("networks: [n]") + "\nnetworks: {n: {external: true, name: host}}",
                "networks.host: not created by Gantry"
            },
            { Web("volumes: ['v:/v']") + "\nvolumes: {v: {external: true}}", "volumes.v: not created by Gantry" },
            {
                Web("networks: [n]") + "\nnetworks: {n: {driver_opts: {com.docker.network.bridge.name: docker0}}}",
                "networks.shop_n: driver bridge with com.docker.network.bridge.name=docker0"
            },
        };

    [Theory]
    [MemberData(nameof(Reaching))]
    public async Task Stack_write_access_does_not_grant_host_access(string compose, string field)
    {
        await using var rig = await ApiRig.StartAsync();
        rig.Rights = AccessLevel.Write;

        foreach (var query in (string[])["", "?dryRun=true"])
        {
            using var denied = await PutAsync(rig, compose, query);
            Assert.Equal(HttpStatusCode.Forbidden, denied.StatusCode);
            Assert.Contains(
                field,
                await denied.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
                StringComparison.Ordinal
            );
        }

        Assert.Empty(rig.Store.Current.Stacks);
        rig.Rights = AccessLevel.Admin;
        using var allowed = await PutAsync(rig, compose, "?dryRun=true");
        Assert.Equal(HttpStatusCode.OK, allowed.StatusCode);
    }

    [Theory]
    [MemberData(nameof(Reaching))]
    public async Task The_rules_that_a_refusal_names_allow_the_deploy_until_they_are_removed(
        string compose,
        string field
    )
    {
        await using var rig = await ApiRig.StartAsync();
        var dora = ("Authorization", await UserTests.CreateTokenAsync(rig, "dora", "deployer:shop"));
        using var denied = await PutAsync(rig, compose, "?dryRun=true", dora);
        var rejection = (
            await denied.Content.ReadFromJsonAsync(
                ApiJsonContext.Default.ApiProblem,
                TestContext.Current.CancellationToken
            )
        )!.Detail;

        // For a stack's role, an external object is refused before its access to the node is looked at.
        var refused = field.Replace("not created by Gantry", "external", StringComparison.Ordinal);
        Assert.Contains(refused, rejection, StringComparison.Ordinal);
        List<string> rules = [.. rejection.Split(" --allow-add ").Skip(1).Select(quoted => quoted.Trim('\''))];

        foreach (
            var (change, expected) in new[]
            {
                (new PutUserRequest(AllowAdd: rules), HttpStatusCode.OK),
                (new PutUserRequest(AllowRemove: rules), HttpStatusCode.Forbidden),
            }
        )
        {
            await rig.CallAsync(UserApi.Put.Bind("dora", change));
            using var response = await PutAsync(rig, compose, "?dryRun=true", dora);
            Assert.Equal(expected, response.StatusCode);
        }
    }

    [Theory]
    [InlineData("volumes=/srv:rw", "volumes: ['/srv:/h:ro']", true)]
    [InlineData("volumes=/srv:ro", "volumes: ['/srv/:/h:ro']", true)]
    [InlineData("volumes=/srv:ro", "volumes: ['/srv:/h']", false)]
    [InlineData(
        "volumes=/srv:ro",
        "volumes: [{type: bind, source: /srv, target: /h, read_only: true, bind: {recursive: writable}}]",
        false
    )]
    [InlineData("volumes=/srv:rw", "volumes: ['/srv/link:/h']", false)]
    [InlineData("volumes=/srv:rw", "volumes: ['/srv:/h'], privileged: true", false)]
    [InlineData("cap_add=NET_ADMIN", "cap_add: [cap_net_admin]", true)]
    [InlineData("cap_add=NET_ADMIN", "cap_add: [NET_ADMIN, SYS_ADMIN]", false)]
    [InlineData("external.networks=proxy", "networks: [proxy]", true)]
    [InlineData("external.networks=other", "networks: [proxy]", false)]
    public async Task A_group_rule_grants_its_members_only_the_listed_privileges(
        string rule,
        string setting,
        bool isAllowed
    )
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.CallAsync(UserApi.PutGroup.Bind("devs", new([new(Role.Deployer, "shop")], AllowRules: [rule])));
        var dora = ("Authorization", await UserTests.CreateTokenAsync(rig, "dora", "viewer:shop"));
        await rig.CallAsync(UserApi.Put.Bind("dora", new(Groups: ["devs"])));

        using var response = await PutAsync(
            rig,
            Web(setting) + "\nnetworks: {proxy: {external: true}}",
            "?dryRun=true",
            dora
        );

        Assert.Equal(isAllowed ? HttpStatusCode.OK : HttpStatusCode.Forbidden, response.StatusCode);
    }

    [Theory]
    [InlineData("""{"allowAdd":["privileged"]}""")]
    [InlineData("""{"allowAdd":[null]}""")]
    [InlineData("""{"allowAdd":["capadd=NET_ADMIN"]}""")]
    [InlineData("""{"allowAdd":["cap_add=net_admin"]}""")]
    [InlineData("""{"allowAdd":["volumes=/srv"]}""")]
    [InlineData("""{"allowAdd":["volumes=/srv/:rw"]}""")]
    [InlineData("""{"allowAdd":["volumes=/srv/*:rw"]}""")]
    [InlineData("""{"allowRemove":["pid=host"]}""")]
    public async Task A_change_of_rules_that_would_have_no_effect_is_refused(string change)
    {
        await using var rig = await ApiRig.StartAsync();
        await UserTests.CreateTokenAsync(rig, "dora", "deployer");

        using var response = await rig.SendAsync(HttpMethod.Put, "/v1/users/dora", change);

        Assert.InRange((int)response.StatusCode, 400, 422);
        Assert.Empty(rig.Store.Current.FindUser("dora")!.AllowRules);
    }

    [Fact]
    public async Task A_stack_without_host_access_needs_no_extra_privileges()
    {
        await using var rig = await ApiRig.StartAsync();
        rig.Rights = AccessLevel.Write;

        using var response = await PutAsync(rig, Plain, "");

        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
    }

    [Theory]
    [InlineData("POST", "/v1/services/shop_web/update", """{"image":"mine"}""")]
    [InlineData("POST", "/v1/services/shop_web/update", """{"envAdd":{"LD_PRELOAD":"x"}}""")]
    [InlineData("POST", "/v1/services/shop_web/run-once", """{"command":["sh"]}""")]
    [InlineData("GET", "/v1/tasks/shop_web.1/exec", null)]
    [InlineData("GET", "/v1/tasks/shop_beside.1/exec", null)]
    [InlineData("PUT", "/v1/configs/script", """{"value":"bWluZQ=="}""")]
    [InlineData("POST", "/v1/configs/script/rollback", "{}")]
    [InlineData("GET", "/v1/volumes/shop_v/archive", null)]
    [InlineData("GET", "/v1/volumes/shop_v/restore", null)]
    public async Task A_deployer_cannot_change_what_runs_in_a_container_with_host_access(
        string method,
        string path,
        string? body
    )
    {
        await using var rig = await ApiRig.StartAsync();
        foreach (var value in (string[])["b2xk", "b2xkZXI="])
            (await rig.SendAsync(HttpMethod.Put, "/v1/configs/script", $$"""{"value":"{{value}}"}"""))
                .EnsureSuccessStatusCode()
                .Dispose();
        (
            await PutAsync(
                rig,
                "services: {web: {image: a, volumes: ['v:/v'], configs: [script]}, beside: {image: a, pid: 'service:web'}, plain: {image: a}}\nconfigs: {script: {external: true}}\nvolumes: {v: {driver_opts: {type: none, o: bind, device: /}}}",
                ""
            )
        )
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WhenInServiceAsync("shop", 3);
        await rig.WaitUntilFinishedAsync();
        rig.Rights = AccessLevel.Write;
        var revision = rig.Store.Current.Revision;

        using var denied = await rig.SendAsync(new HttpMethod(method), path, body);

        var text = await denied.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.True(denied.StatusCode == HttpStatusCode.Forbidden, $"{(int)denied.StatusCode}: {text}");
        Assert.Contains("volumes.shop_v: driver local with its existing options", text, StringComparison.Ordinal);
        Assert.Empty(rig.Store.GetChangesAfter(revision).SelectMany(s => s.Changes));
        rig.Rights = AccessLevel.Operate;
        using var allowed = await rig.SendAsync(new HttpMethod(method), path, body);
        Assert.NotEqual(HttpStatusCode.Forbidden, allowed.StatusCode);
    }

    [Theory]
    [InlineData("POST", "/v1/services/shop_web/scale", """{"replicas":2}""", HttpStatusCode.Accepted)]
    [InlineData("POST", "/v1/services/shop_plain/update", """{"image":"mine"}""", HttpStatusCode.Accepted)]
    [InlineData(
        "POST",
        "/v1/services/shop_plain/update",
        """{"image":"localhost:5000/mine"}""",
        HttpStatusCode.Forbidden
    )]
    [InlineData("POST", "/v1/services/shop_plain/run-once", """{"command":["sh"]}""", HttpStatusCode.OK)]
    [InlineData("GET", "/v1/tasks/shop_plain.1/exec", null, HttpStatusCode.BadRequest)]
    public async Task A_deployer_can_still_manage_unprivileged_services_in_a_privileged_stack(
        string method,
        string path,
        string? body,
        HttpStatusCode expected
    )
    {
        await using var rig = await ApiRig.StartAsync();
        (await PutAsync(rig, "services: {web: {image: a, volumes: ['/:/h']}, plain: {image: a}}", ""))
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WhenInServiceAsync("shop", 2);
        rig.Rights = AccessLevel.Write;

        using var response = await rig.SendAsync(new HttpMethod(method), path, body);

        Assert.Equal(expected, response.StatusCode);
    }

    [Theory]
    [InlineData("index.docker.io/library/mine", true)]
    [InlineData("used.example/mine", true)]
    [InlineData("used.example:8443/mine", false)]
    [InlineData("new.example/mine", false)]
    [InlineData("Registry/mine", false)]
    [InlineData("localhost:5000/mine", false)]
    [InlineData("[::1]:5000/mine", false)]
    [InlineData("[::ffff:127.0.0.1]:5000/mine", false)]
    public async Task A_deployer_can_use_only_registries_that_are_already_in_use_and_not_on_loopback(
        string image,
        bool isAllowed
    )
    {
        await using var rig = await ApiRig.StartAsync();
        (await PutAsync(rig, "services: {web: {image: used.example/a}, local: {image: 'localhost:5000/a'}}", ""))
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WaitUntilAsync(state => state.Services.Count() == 2);
        rig.Rights = AccessLevel.Write;

        using var requested = await rig.SendAsync(
            HttpMethod.Get,
            $"/v1/images/digest?name={Uri.EscapeDataString(image)}"
        );
        using var updated = await rig.SendAsync(ServiceApi.Update.Bind("shop_web", new(Image: image)).AsDryRun());

        Assert.All([requested, updated], response =>
            Assert.Equal(isAllowed ? HttpStatusCode.OK : HttpStatusCode.Forbidden, response.StatusCode)
        );
    }

    [Theory]
    [InlineData("new.example/mine", true, HttpStatusCode.UnprocessableEntity)]
    [InlineData("new.example/mine", false, HttpStatusCode.UnprocessableEntity)]
    [InlineData("sha256:5000/mine", true, HttpStatusCode.UnprocessableEntity)]
    [InlineData("sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", true, HttpStatusCode.OK)]
    public async Task An_uploaded_image_is_referenced_by_id_and_involves_no_registry(
        string image,
        bool isBuilt,
        HttpStatusCode expected
    )
    {
        await using var rig = await ApiRig.StartAsync();
        rig.Rights = AccessLevel.Write;
        var (request, images) = (
            ApiRig.Compose(Web("environment: {A: b}")),
            new Dictionary<string, string> { ["web"] = image }
        );
        request = request with
        {
            Bundle = isBuilt
                ? request.Bundle with
                {
                    BuiltImages = images,
                }
                : request.Bundle with
                {
                    LocalImages = images,
                },
        };

        using var response = await rig.SendAsync(StackApi.Deploy.Bind("shop", request).AsDryRun());

        Assert.Equal(expected, response.StatusCode);
    }

    [Theory]
    [InlineData("services: {web: {image: a, volumes: ['/etc:/h']}}")]
    [InlineData("services: {web: {image: a, logging: {driver: fluentd}}}")]
    [InlineData("services: {web: {image: 'localhost:5000/a'}}")]
    public async Task A_user_cannot_roll_back_to_a_revision_they_may_not_deploy(string earlier)
    {
        await using var rig = await ApiRig.StartAsync();
        foreach (var compose in (string[])[earlier, Web("environment: {A: b}")])
        {
            (await PutAsync(rig, compose, "")).EnsureSuccessStatusCode().Dispose();
            await rig.WhenInServiceAsync("shop", 1);
            await rig.WaitUntilFinishedAsync();
        }

        rig.Rights = AccessLevel.Write;
        foreach (var path in (string[])["/v1/stacks/shop/rollback", "/v1/services/shop_web/rollback"])
        {
            using var denied = await rig.SendAsync(HttpMethod.Post, path);
            Assert.Equal(HttpStatusCode.Forbidden, denied.StatusCode);
        }

        rig.Rights = AccessLevel.Operate;
        using var allowed = await rig.SendAsync(StackApi.RollBack.Bind("shop"));
        Assert.Equal(HttpStatusCode.Accepted, allowed.StatusCode);
    }

    [Fact]
    public async Task Nodes_receive_the_privileges_granted_at_deploy_time_and_not_later_ones()
    {
        await using var rig = await ApiRig.StartAsync();
        foreach (var compose in (string[])[Web("pid: host"), Web("volumes: ['/srv:/h']")])
        {
            (await PutAsync(rig, compose, "")).EnsureSuccessStatusCode().Dispose();
            await rig.WhenInServiceAsync("shop", 1);
            await rig.WaitUntilFinishedAsync();
        }

        // A rollback could restore the previous revision.
        await rig.Store.UpdateAsync(
            tx =>
            {
                var web = tx.State.FindService("shop", "web")!;
                tx.PutRevised(
                    web with
                    {
                        FileSpec = web.FileSpec with { Container = web.FileSpec.Container with { Privileged = true } },
                    },
                    TimeProvider.System.GetUtcNow()
                );
            },
            TestContext.Current.CancellationToken
        );
        await rig.WaitUntilAsync(state => state.Tasks.Any(t => t.Revision == 3 && t.NodeId is not null));

        var state = rig.Store.Current;
        var reported = NodeAssignments
            .Build(ClusterWideAssignments.Build(state), state.FindNode("n1")!.Id)
            .Tasks.Values.Single(t => t.Revision == 3);
        Assert.Equal(["pid: host", "volumes: /srv of the node"], reported.GrantedAccess);
        Assert.Contains(
            "privileged: true",
            HostPrivilegeDetector.Detect(reported.Container).Select(p => p.Description)
        );
    }

    [Theory]
    [InlineData("{external: true, name: other_v}")]
    [InlineData("{external: true, name: kept_v}")]
    [InlineData("{name: kept_v}")]
    public async Task A_host_folder_volume_still_counts_as_host_access_when_others_reference_it(string volume)
    {
        await using var rig = await ApiRig.StartAsync();
        var folder = new Dictionary<string, string>
        {
            ["type"] = "none",
            ["o"] = "bind",
            ["device"] = "/etc",
        };
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(tx.State.FindNode("n1")! with { MadeVolumes = [new VolumeSpec("kept_v") { Options = folder }] }),
            TestContext.Current.CancellationToken
        );
        (
            await rig.DeployAsync(
                "other",
                "services: {web: {image: a, volumes: ['v:/v']}}\nvolumes: {v: {driver_opts: {type: none, o: bind, device: /etc}}}"
            )
        )
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WhenInServiceAsync("other", 1);
        rig.Rights = AccessLevel.Write;

        using var denied = await PutAsync(rig, $"{Web("volumes: ['v:/v']")}\nvolumes: {{v: {volume}}}", "");

        Assert.Equal(HttpStatusCode.Forbidden, denied.StatusCode);
        Assert.Contains(
            "_v: driver local with its existing options",
            await denied.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Nodes_must_enforce_plain_volumes_and_networks_until_an_operator_deploys_the_same_file()
    {
        await using var rig = await ApiRig.StartAsync();
        foreach (
            var (rights, expected) in new[]
            {
                (AccessLevel.Write, ("shop_v", "shop_default")),
                (AccessLevel.Operate, default((string?, string?))),
            }
        )
        {
            rig.Rights = rights;
            (await PutAsync(rig, Web("volumes: ['v:/v']") + "\nvolumes: {v: {}}", ""))
                .EnsureSuccessStatusCode()
                .Dispose();
            await rig.WhenInServiceAsync("shop", 1);
            await rig.WaitUntilFinishedAsync();

            var state = rig.Store.Current;
            var task = NodeAssignments
                .Build(ClusterWideAssignments.Build(state), state.FindNode("n1")!.Id)
                .Tasks.Values.Single();
            Assert.Equal(expected, (task.PlainVolumes?.Single(), task.PlainNetworks?.Single()));
        }
    }

    [Fact]
    public async Task An_administrator_deploy_with_host_access_is_audited()
    {
        await using var rig = await ApiRig.StartAsync();
        var ana = ("Authorization", await UserTests.CreateTokenAsync(rig, "ana", "admin"));

        (await PutAsync(rig, Web("privileged: true"), "", ana)).EnsureSuccessStatusCode().Dispose();

        Assert.Contains((await rig.CallAsync(EventApi.List)).Items, e =>
            e.Event is { Type: EventType.StackDeployed, Actor: "ana", Stack: "shop" }
        );
        Assert.Equal(["privileged: true"], rig.Store.Current.FindStack("shop")?.GrantedAccess);
    }

    [Theory]
    [InlineData("pid")]
    [InlineData("ipc")]
    [InlineData("network_mode")]
    public async Task Sharing_a_namespace_by_container_name_is_refused_even_for_administrators(string key)
    {
        await using var rig = await ApiRig.StartAsync();
        foreach (
            var (rights, expected) in new[]
            {
                (AccessLevel.Write, HttpStatusCode.Forbidden),
                (AccessLevel.Admin, HttpStatusCode.UnprocessableEntity),
            }
        )
        {
            rig.Rights = rights;
            using var denied = await PutAsync(rig, Web($"{key}: 'container:other'"), "");

            Assert.Equal(expected, denied.StatusCode);
            Assert.Contains(
                $"{key}: container:other",
                await denied.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
                StringComparison.Ordinal
            );
        }
    }

    [Fact]
    public async Task A_service_is_not_rolled_back_to_annotations_that_its_deployer_may_not_set()
    {
        await using var rig = await ApiRig.StartAsync();
        foreach (var line in (string[])["annotations: {team: blue}", "init: true"])
        {
            (await PutAsync(rig, Web($"{line}, deploy: {{update_config: {{monitor: 0s}}}}"), ""))
                .EnsureSuccessStatusCode()
                .Dispose();
            await rig.WaitUntilFinishedAsync();
        }

        rig.Rights = AccessLevel.Write;
        using var denied = await rig.SendAsync(ServiceApi.RollBack.Bind("web"));

        Assert.Equal(HttpStatusCode.Forbidden, denied.StatusCode);
    }

    /// <summary>S51.</summary>
    [Theory]
    [InlineData("user: '1000:0', security_opt: [no-new-privileges]", true)]
    [InlineData("user: '1000', security_opt: ['no-new-privileges:true'], pre_start: [{command: [x]}]", false)]
    [InlineData("user: '1000', security_opt: ['no-new-privileges:true'], post_start: [{command: [x]}]", true)]
    [InlineData("security_opt: [no-new-privileges]", false)]
    [InlineData("user: '00', security_opt: [no-new-privileges]", false)]
    [InlineData("user: app, security_opt: [no-new-privileges]", false)]
    [InlineData("user: '1000'", false)]
    [InlineData("user: '1000', security_opt: [no-new-privileges, 'no-new-privileges:false']", false)]
    [InlineData("user: '1000', security_opt: [no-new-privileges], pre_stop: [{command: [x], user: root}]", false)]
    [InlineData("user: '1000', security_opt: [no-new-privileges], pre_stop: [{command: [x]}]", true)]
    [InlineData("user: '+1', security_opt: [no-new-privileges]", false)]
    public async Task Running_as_root_needs_a_rule_if_the_cluster_forbids_root(string setting, bool isAllowed)
    {
        await using var rig = await ApiRig.StartAsync();
        var dora = ("Authorization", await UserTests.CreateTokenAsync(rig, "dora", "deployer"));
        await rig.CallAsync(ClusterApi.Update.Bind(new(RunAsNonRoot: true)));

        using var response = await PutAsync(rig, Web(setting), "?dryRun=true", dora);
        await rig.CallAsync(UserApi.Put.Bind("dora", new(AllowAdd: ["user=root"])));
        using var allowed = await PutAsync(rig, Web(setting), "?dryRun=true", dora);

        Assert.Equal(
            (isAllowed ? HttpStatusCode.OK : HttpStatusCode.Forbidden, HttpStatusCode.OK),
            (response.StatusCode, allowed.StatusCode)
        );
    }

    [Fact]
    public async Task A_deployer_can_take_root_away_from_a_service_and_its_sidecar()
    {
        await using var rig = await ApiRig.StartAsync();
        const string Pair = "services: {web: {image: a, USER}, beside: {image: a, network_mode: 'service:web', USER}}";
        (await PutAsync(rig, Pair.Replace(", USER", "", StringComparison.Ordinal), ""))
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WhenInServiceAsync("shop", 2);
        await rig.CallAsync(ClusterApi.Update.Bind(new(RunAsNonRoot: true)));
        rig.Rights = AccessLevel.Write;

        using var response = await PutAsync(
            rig,
            Pair.Replace("USER", "user: '1000', security_opt: [no-new-privileges]", StringComparison.Ordinal),
            "?dryRun=true"
        );

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task An_existing_network_is_checked_by_its_actual_settings_instead_of_the_file()
    {
        await using var rig = await ApiRig.StartAsync();
        var options = new Dictionary<string, string> { ["com.docker.network.driver.mtu"] = "1400" };
        await rig.Store.UpdateAsync(
            tx => tx.Put(tx.State.FindNode("n1")! with { MadeNetworks = [new("shop_default") { Options = options }] }),
            TestContext.Current.CancellationToken
        );
        rig.Rights = AccessLevel.Write;

        using var denied = await PutAsync(rig, Web("init: true"), "");

        Assert.Equal(HttpStatusCode.Forbidden, denied.StatusCode);
    }

    [Theory]
    [InlineData("own", false)]
    [InlineData("of another stack", true)]
    [InlineData("external", true)]
    public void A_network_needs_a_rule_unless_the_cluster_has_made_it_for_the_stack(string existing, bool needsRule)
    {
        var sample = new SampleState();
        var declared = existing == "external" ? "external: true" : "ipam: {config: [{subnet: 192.0.2.0/24}]}";
        var stack = sample.Declare(Web("networks: [n]") + $"\nnetworks: {{n: {{name: lan, {declared}}}}}");
        var spec = stack.Networks.Single(network => network.Name == "lan");
        sample.Put(SampleObjects.Network("lan", existing == "own" ? "shop" : "bank") with { Spec = spec });

        Assert.Equal(needsRule, StackHostPrivilegeDetector.Detect(sample.State, stack).Any());
    }

    [Theory]
    [InlineData("foreign", "shop_v", true)]
    [InlineData("foreign", "other", false)]
    [InlineData("plug-in", "shop_v", true)]
    [InlineData("plug-in", "other", false)]
    public void Only_the_named_volume_of_a_node_counts(string kind, string name, bool needsRule)
    {
        var sample = new SampleState();
        sample.ChangeNode("one", node =>
            kind == "foreign"
                ? node with
                {
                    ForeignVolumes = [name],
                }
                : node with
                {
                    MadeVolumes = [new(name) { Driver = "plugin" }],
                }
        );

        Assert.Equal(needsRule, StackHostPrivilegeDetector.InspectVolume(sample.State, "shop_v").Any());
    }

    /// <summary>A privileged service <c>web</c> of another stack mounts a volume.</summary>
    [Theory]
    [InlineData("v-1", "v-1", false, true)]
    [InlineData("v-{{.Task.Slot}}", "v-1", false, true)]
    [InlineData("v-1", "v-{{.Task.Slot}}", false, true)]
    [InlineData("v-1", "v-1", true, false)]
    public void A_volume_of_a_privileged_service_in_another_stack_needs_a_rule(
        string theirs,
        string ours,
        bool isRemoved,
        bool needsRule
    )
    {
        var sample = new SampleState();
        var bank = sample.Declare(
            Web("privileged: true, volumes: ['v:/v']") + $"\nvolumes: {{v: {{name: '{theirs}'}}}}",
            "bank"
        );
        sample.Put(
            new SampleObjects().Service("web", "bank") with
            {
                FileSpec = bank.Services[0],
                IsRemoved = isRemoved,
            }
        );
        var shop = sample.Declare(Web("volumes: ['v:/v']") + $"\nvolumes: {{v: {{name: '{ours}'}}}}");

        Assert.Equal(needsRule, StackHostPrivilegeDetector.Detect(sample.State, shop).Any());
    }

    [Theory]
    [InlineData("bank", "web")]
    [InlineData("shop", "db")]
    public void The_root_user_of_a_neighbour_counts_unless_the_file_replaces_that_service(string stack, string service)
    {
        var sample = new SampleState();
        sample.Put(sample.State.Settings with { RunAsNonRoot = true });
        var shop = sample.Declare(
            Web("user: '1000', security_opt: [no-new-privileges], volumes: ['v:/v']") + "\nvolumes: {v: {}}"
        );
        var root = shop.Services[0] with
        {
            Name = service,
            Container = shop.Services[0].Container with { User = null },
        };
        sample.Put(new SampleObjects().Service(service, stack) with { FileSpec = root });

        Assert.Equal("user=root", Assert.Single(StackHostPrivilegeDetector.Detect(sample.State, shop)).Rule);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_registry_needs_a_rule_again_once_its_last_service_is_removed(bool isRemoved)
    {
        var sample = new SampleState();
        var spec = sample.Declare("services: {web: {image: registry.example/a}}").Services[0];
        sample.Put(sample.EnsureService("web") with { FileSpec = spec, IsRemoved = isRemoved });

        Assert.Equal(
            isRemoved,
            StackHostPrivilegeDetector.InspectImage(sample.State, "image", "registry.example/b").Any()
        );
    }

    [Theory]
    [InlineData("shop_n", NodeState.Ready, true)]
    [InlineData("shop_n", NodeState.Down, false)]
    [InlineData("other", NodeState.Ready, false)]
    public void Only_the_named_network_of_a_node_that_is_not_down_counts(string name, NodeState state, bool needsRule)
    {
        var sample = new SampleState();
        var shop = sample.Declare(Web("networks: [n]") + "\nnetworks: {n: {}}");
        sample.ChangeNode("one", node =>
            node with
            {
                State = state,
                MadeNetworks = [new(name) { Driver = "macvlan" }],
            }
        );

        Assert.Equal(needsRule, StackHostPrivilegeDetector.Detect(sample.State, shop).Any());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_external_network_or_volume_needs_no_rule_if_Gantry_has_made_it_plain(bool isForeign)
    {
        var sample = new SampleState();
        sample.Put(SampleObjects.Network("n", "bank") with { Spec = new("n") { External = isForeign } });
        sample.Put(SampleObjects.Volume("v", "bank") with { Spec = new("v", External: isForeign) });
        var shop = sample.Declare(
            Web("networks: [n], volumes: ['v:/v']")
                + "\nnetworks: {n: {external: true}}\nvolumes: {v: {external: true}}"
        );

        Assert.Equal(
            isForeign ? ["external.networks=n", "external.volumes=v"] : [],
            StackHostPrivilegeDetector.Detect(sample.State, shop).Select(privilege => privilege.Rule)
        );
    }

    /// <summary>The service <c>agent</c> shares the processes and the volume of <c>db</c>.</summary>
    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_privileged_neighbour_counts_until_it_is_removed(bool isRemoved, bool needsRule)
    {
        var sample = new SampleState();
        var db = sample.EnsureService("db");
        var agent = sample
            .Declare(
                "services: {db: {image: a}, agent: {image: a, privileged: true, pid: 'service:db', volumes: ['v:/v']}}\nvolumes: {v: {}}"
            )
            .Services.Single(service => service.Name == "agent");
        sample.Put(new SampleObjects(seed: 2).Service("agent") with { FileSpec = agent, IsRemoved = isRemoved });

        Assert.Equal(needsRule, StackHostPrivilegeDetector.Detect(sample.State, db).Any());
        Assert.Equal(needsRule, StackHostPrivilegeDetector.InspectVolumeUsers(sample.State, "shop_v").Any());
    }

    [Theory]
    [InlineData(DesiredTaskState.Running, TaskState.Running, true)]
    [InlineData(DesiredTaskState.Shutdown, TaskState.Shutdown, false)]
    public void The_privileges_of_an_earlier_revision_count_while_it_has_a_task(
        DesiredTaskState desired,
        TaskState state,
        bool needsRule
    )
    {
        var sample = new SampleState();
        var db = sample.EnsureService("db");
        sample.Put(SampleObjects.Revision(db.Id, 2) with { Container = db.Container with { Privileged = true } });
        sample.Put(sample.AddTask("db.1", "one", state) with { Revision = 2, Desired = desired });

        Assert.Equal(
            needsRule,
            StackHostPrivilegeDetector.InspectVolumeUsers(sample.State, SampleState.VolumeName).Any()
        );
    }

    [Fact]
    public void Nodes_need_not_find_plain_what_a_rule_has_allowed()
    {
        var sample = new SampleState();
        sample.ChangeNode("one", node => node with { ForeignVolumes = ["shop_foreign"] });
        var shop = sample.Declare(
            """
            services: {web: {image: a, networks: [plain, lan], volumes: ['plain:/a', 'remote:/b', 'foreign:/c']}}
            networks: {plain: {}, lan: {driver_opts: {com.docker.network.bridge.name: lan}}}
            volumes: {plain: {}, remote: {driver: plugin}, foreign: {}}
            """
        );

        var stack = StackHostPrivilegeDetector.WithPlain(
            sample.State,
            SampleObjects.Stack("shop"),
            shop,
            AccessLevel.Write
        );

        Assert.Equal(["shop_plain"], stack.PlainVolumes);
        Assert.Equal(["shop_plain"], stack.PlainNetworks);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_shell_as_root_needs_a_rule_only_if_the_cluster_forbids_root(bool forbidsRoot)
    {
        var sample = new SampleState();
        sample.Put(sample.State.Settings with { RunAsNonRoot = forbidsRoot });

        Assert.Equal(forbidsRoot, StackHostPrivilegeDetector.InspectUser(sample.State, "user", "root").Any());
    }

    [Fact]
    public void Another_security_option_does_not_hide_no_new_privileges()
    {
        var sample = new SampleState();
        sample.Put(sample.State.Settings with { RunAsNonRoot = true });
        var shop = sample.Declare(Web("user: '1000', security_opt: [no-new-privileges, 'apparmor=web']"));

        Assert.DoesNotContain(StackHostPrivilegeDetector.Detect(sample.State, shop), p => p.Rule == "user=root");
    }

    private static string Web(string line) => $"services: {{web: {{image: a, {line}}}}}";

    private static Task<HttpResponseMessage> PutAsync(
        ApiRig rig,
        string compose,
        string query,
        params (string, string)[] headers
    )
    {
        var request = ApiRig.Compose(compose);
        var bundle = request.Bundle with
        {
            Files = [new BundleFile("f", "services: {web: {image: a, volumes: ['/etc:/h']}}")],
            Variables = new Dictionary<string, string> { ["HOME"] = "/home/ann" },
            ProjectDirectory = "/project",
        };
        return rig.DeployAsync("shop", request with { Bundle = bundle }, query, headers);
    }
}
