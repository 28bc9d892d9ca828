using System.Text.Json.Nodes;
using Gantry.Compose.Values;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using static Gantry.Compose.Writing.ComposeDocumentBuilder;

namespace Gantry.Compose.Writing;

/// <summary>Writes one service as in a compose file.</summary>
internal static class ServiceSectionWriter
{
    private static readonly string[] Conditions =
    [
        "service_started",
        "service_healthy",
        "service_completed_successfully",
    ];

    public static JsonObject ToJson(ServiceSpec service, StackSpec stack)
    {
        var container = service.Container;
        var gantry = GantryExtensionWriter.ToJson(service, stack);
        var tree = new JsonObject { ["deploy"] = DeploySectionWriter.ToJson(service) }.Add(
            "image",
            service.Build is not { IsOnlySource: true },
            () => WriteText(container.Image)
        );
        AddProcess(tree, container);
        AddIsolation(tree, container);
        NetworkSettingsWriter.Add(tree, service);
        HostSettingsWriter.Add(tree, container);
        return tree.Add("build", service.Build is not null, () => BuildSectionWriter.ToJson(service.Build!, stack))
            .Add("configs", container.Configs.Count > 0, () =>
                new JsonArray([.. container.Configs.Select(c => ToJson(c, GetConfigKey(c.Source, stack)))])
            )
            .Add("depends_on", service.DependsOn.Count > 0, () =>
                new JsonObject(service.DependsOn.Select(d => CreateMember(d.Service, ToJson(d))))
            )
            .Add("logging", container.Logging is not null, () => ToJson(container.Logging!))
            .Add("networks", container.Networks.Count > 0, () =>
                new JsonObject(
                    container.Networks.Select(n =>
                        CreateMember(GetNetworkKey(n.Network, stack), NetworkSettingsWriter.ToJson(n))
                    )
                )
            )
            .Add("platform", service.Placement.Platform is not null, () => service.Placement.Platform)
            .Add("ports", service.GetAllPorts().Any(), () =>
                new JsonArray([.. service.GetAllPorts().Select(NetworkSettingsWriter.ToJson)])
            )
            .Add("secrets", container.Secrets.Any(s => !s.IsVariable), () =>
                new JsonArray([
                    .. container
                        .Secrets.Where(s => !s.IsVariable)
                        .Select(s => ToJson(s, GetSecretKey(s.Source, stack))),
                ])
            )
            .Add("tmpfs", container.Mounts.Any(MountSectionWriter.IsShort), () =>
                WriteTexts(
                    container.Mounts.Where(MountSectionWriter.IsShort).Select(MountSectionWriter.FormatShortSyntax)
                )
            )
            .Add("volumes", container.Mounts.Any(m => !MountSectionWriter.IsShort(m)), () =>
                new JsonArray([
                    .. container
                        .Mounts.Where(m => !MountSectionWriter.IsShort(m))
                        .Select(m => MountSectionWriter.ToJson(m, stack)),
                ])
            )
            .Add("x-gantry", gantry.Count > 0, () => gantry);
    }

    private static void AddProcess(JsonObject tree, ContainerSpec container) =>
        tree.Add("command", container.Command is not null, () => WriteTexts(container.Command!))
            .Add("entrypoint", container.Entrypoint is not null, () => WriteTexts(container.Entrypoint!))
            .Add("environment", container.Environment.Count > 0, () => WriteTexts(container.Environment))
            .Add("healthcheck", container.HealthCheck is not null, () => ToJson(container.HealthCheck!))
            .Add("hostname", container.Hostname is not null, () => WriteText(container.Hostname!))
            .Add("init", container.Init is not null, () => container.Init)
            .Add("labels", container.Labels.Count > 0, () => WriteTexts(container.Labels))
            .Add("post_start", container.PostStart.Count > 0, () =>
                new JsonArray([.. container.PostStart.Select(ToJson)])
            )
            .Add("pre_start", container.PreStart.Count > 0, () => new JsonArray([.. container.PreStart.Select(ToJson)]))
            .Add("pre_stop", container.PreStop.Count > 0, () => new JsonArray([.. container.PreStop.Select(ToJson)]))
            .Add("pull_policy", container.PullPolicy is not PullPolicy.Missing, () =>
                container.PullPolicy.ToString().ToLowerInvariant()
            )
            .Add("pull_policy", container.PullAfter is not null, () =>
                "every_" + DurationParser.Write(container.PullAfter!.Value)
            )
            .Add("stdin_open", container.StdinOpen, () => true)
            .Add("stop_grace_period", container.StopGracePeriod is not null, () =>
                WriteDuration(container.StopGracePeriod!.Value)
            )
            .Add("stop_signal", container.StopSignal is not null, () => WriteText(container.StopSignal!))
            .Add("tty", container.Tty, () => true)
            .Add("user", container.User is not null, () => WriteText(container.User!))
            .Add("working_dir", container.WorkingDir is not null, () => WriteText(container.WorkingDir!));

    private static void AddIsolation(JsonObject tree, ContainerSpec container) =>
        tree.Add("cap_add", container.CapAdd.Count > 0, () => WriteTexts(container.CapAdd))
            .Add("cap_drop", container.CapDrop.Count > 0, () => WriteTexts(container.CapDrop))
            .Add("extra_hosts", container.ExtraHosts.Count > 0, () => WriteHosts(container.ExtraHosts))
            .Add("read_only", container.ReadOnly, () => true)
            .Add("shm_size", container.ShmSizeBytes > 0, () => WriteBytes(container.ShmSizeBytes))
            .Add("sysctls", container.Sysctls.Count > 0, () => WriteTexts(container.Sysctls))
            .Add("ulimits", container.Ulimits.Count > 0, () => WriteUlimits(container.Ulimits));

    private static JsonObject ToJson(InitContainer step) =>
        ToJson(step.Process)
            .Add("image", step.Image is not null, () => WriteText(step.Image!))
            .Add("per_replica", step.PerReplica, () => true);

    private static JsonObject ToJson(LifecycleHook hook) =>
        new JsonObject()
            .Add("command", hook.Command.Count > 0, () => WriteTexts(hook.Command))
            .Add("environment", hook.Environment.Count > 0, () => WriteTexts(hook.Environment))
            .Add("privileged", hook.Privileged, () => true)
            .Add("user", hook.User is not null, () => WriteText(hook.User!))
            .Add("working_dir", hook.WorkingDir is not null, () => WriteText(hook.WorkingDir!));

    private static JsonObject ToJson(SecretOrConfigMount mount, string key) =>
        new JsonObject { ["source"] = key, ["target"] = WriteText(mount.Target) }
            .Add("gid", mount.Gid is not null, () => WriteText(mount.Gid!))
            .Add("mode", mount.Mode is not null, () => NumberParser.FormatMode(mount.Mode!.Value))
            .Add("uid", mount.Uid is not null, () => WriteText(mount.Uid!));

    private static JsonObject ToJson(Dependency dependency) =>
        new JsonObject
        {
            ["condition"] = Conditions[(int)dependency.Condition],
            ["required"] = dependency.Required,
        }.Add("restart", dependency.Restart, () => true);

    private static JsonObject ToJson(LogDriverConfig logging) =>
        new JsonObject { ["driver"] = WriteText(logging.Driver) }.Add("options", logging.Options.Count > 0, () =>
            WriteTexts(logging.Options)
        );

    private static JsonObject ToJson(HealthCheck health) =>
        health.Test is ["NONE"]
            ? new JsonObject { ["disable"] = true }
            : new JsonObject()
                .Add("interval", health.Interval is not null, () => WriteDuration(health.Interval!.Value))
                .Add("retries", health.Retries is not null, () => health.Retries)
                .Add("start_interval", health.StartInterval is not null, () =>
                    WriteDuration(health.StartInterval!.Value)
                )
                .Add("start_period", health.StartPeriod is not null, () => WriteDuration(health.StartPeriod!.Value))
                .Add("test", health.Test.Count > 0, () => WriteTexts(health.Test))
                .Add("timeout", health.Timeout is not null, () => WriteDuration(health.Timeout!.Value));
}
