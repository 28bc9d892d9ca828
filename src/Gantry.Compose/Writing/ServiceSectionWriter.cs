using System.Text.Json.Nodes;
using Gantry.Compose.Mapping;
using Gantry.Compose.Values;
using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using static Gantry.Compose.Writing.ComposeDocumentBuilder;

namespace Gantry.Compose.Writing;

/// <summary>Writes one service as in a compose file.</summary>
internal static class ServiceSectionWriter
{
    private static readonly string[] Conditions = ["service_started", "service_healthy", "service_completed_successfully"];

    public static JsonObject Of(ServiceSpec service, StackSpec stack)
    {
        var container = service.Container;
        var gantry = GantryExtensionWriter.Of(service, stack);
        var tree = new JsonObject { ["deploy"] = DeploySectionWriter.Of(service) }.Add("image", service.Build is not { IsOnlySource: true }, () => Text(container.Image));
        AddProcess(tree, container);
        AddIsolation(tree, container);
        NetworkSettingsWriter.Add(tree, service);
        HostSettingsWriter.Add(tree, container);
        return tree
            .Add("build", service.Build is not null, () => BuildSectionWriter.Of(service.Build!, stack))
            .Add("configs", container.Configs.Count > 0, () => new JsonArray([.. container.Configs.Select(c => Of(c, ConfigKey(c.Source, stack)))]))
            .Add("depends_on", service.DependsOn.Count > 0, () => new JsonObject(service.DependsOn.Select(d => Member(d.Service, Of(d)))))
            .Add("logging", container.Logging is not null, () => Of(container.Logging!))
            .Add("networks", container.Networks.Count > 0, () => new JsonObject(container.Networks.Select(n => Member(NetworkKey(n.Network, stack), NetworkSettingsWriter.Of(n)))))
            .Add("platform", service.Placement.Platform is not null, () => service.Placement.Platform)
            .Add("ports", service.Ports.Count + container.HostPorts.Count > 0, () => new JsonArray([.. service.Ports.Concat(container.HostPorts).Select(NetworkSettingsWriter.Of)]))
            .Add("secrets", container.Secrets.Count > 0, () => new JsonArray([.. container.Secrets.Select(s => Of(s, SecretKey(s.Source, stack)))]))
            .Add("tmpfs", container.Mounts.Any(MountSectionWriter.IsShort), () => Texts(container.Mounts.Where(MountSectionWriter.IsShort).Select(MountSectionWriter.Short)))
            .Add("volumes", container.Mounts.Any(m => !MountSectionWriter.IsShort(m)), () => new JsonArray([.. container.Mounts.Where(m => !MountSectionWriter.IsShort(m)).Select(m => MountSectionWriter.Of(m, stack))]))
            .Add("x-gantry", gantry.Count > 0, () => gantry);
    }

    private static void AddProcess(JsonObject tree, ContainerSpec container) => tree
        .Add("command", container.Command is not null, () => Texts(container.Command!))
        .Add("entrypoint", container.Entrypoint is not null, () => Texts(container.Entrypoint!))
        .Add("environment", container.Environment.Count > 0, () => Texts(container.Environment))
        .Add("healthcheck", container.HealthCheck is not null, () => Of(container.HealthCheck!))
        .Add("hostname", container.Hostname is not null, () => Text(container.Hostname!))
        .Add("init", container.Init is not null, () => container.Init)
        .Add("labels", container.Labels.Count > 0, () => Texts(container.Labels))
        .Add("post_start", container.PostStart.Count > 0, () => new JsonArray([.. container.PostStart.Select(Of)]))
        .Add("pre_start", container.PreStart.Count > 0, () => new JsonArray([.. container.PreStart.Select(Of)]))
        .Add("pre_stop", container.PreStop.Count > 0, () => new JsonArray([.. container.PreStop.Select(Of)]))
        .Add("pull_policy", container.PullPolicy is not PullPolicy.Missing, () => container.PullPolicy.ToString().ToLowerInvariant())
        .Add("pull_policy", container.PullAfter is not null, () => "every_" + DurationParser.Write(container.PullAfter!.Value))
        .Add("stdin_open", container.StdinOpen, () => true)
        .Add("stop_grace_period", container.StopGracePeriod is not null, () => Duration(container.StopGracePeriod!.Value))
        .Add("stop_signal", container.StopSignal is not null, () => Text(container.StopSignal!))
        .Add("tty", container.Tty, () => true)
        .Add("user", container.User is not null, () => Text(container.User!))
        .Add("working_dir", container.WorkingDir is not null, () => Text(container.WorkingDir!));

    private static void AddIsolation(JsonObject tree, ContainerSpec container) => tree
        .Add("cap_add", container.CapAdd.Count > 0, () => Texts(container.CapAdd))
        .Add("cap_drop", container.CapDrop.Count > 0, () => Texts(container.CapDrop))
        .Add("extra_hosts", container.ExtraHosts.Count > 0, () => Hosts(container.ExtraHosts))
        .Add("read_only", container.ReadOnly, () => true)
        .Add("shm_size", container.ShmSizeBytes > 0, () => Bytes(container.ShmSizeBytes))
        .Add("sysctls", container.Sysctls.Count > 0, () => Texts(container.Sysctls))
        .Add("ulimits", container.Ulimits.Count > 0, () => Ulimits(container.Ulimits));

    private static JsonObject Of(InitContainer step) => Of(step.Process)
        .Add("image", step.Image is not null, () => Text(step.Image!))
        .Add("per_replica", step.PerReplica, () => true);

    private static JsonObject Of(LifecycleHook hook) => new JsonObject()
        .Add("command", hook.Command.Count > 0, () => Texts(hook.Command))
        .Add("environment", hook.Environment.Count > 0, () => Texts(hook.Environment))
        .Add("privileged", hook.Privileged, () => true)
        .Add("user", hook.User is not null, () => Text(hook.User!))
        .Add("working_dir", hook.WorkingDir is not null, () => Text(hook.WorkingDir!));

    private static JsonObject Of(SecretOrConfigMount grant, string key) => new JsonObject { ["source"] = key, ["target"] = Text(grant.Target) }
        .Add("gid", grant.Gid is not null, () => Text(grant.Gid!))
        .Add("mode", grant.Mode is not null, () => NumberParser.ModeText(grant.Mode!.Value))
        .Add("uid", grant.Uid is not null, () => Text(grant.Uid!));

    private static JsonObject Of(Dependency dependency) => new JsonObject
    {
        ["condition"] = Conditions[(int)dependency.Condition],
        ["required"] = dependency.Required,
    }.Add("restart", dependency.Restart, () => true);

    private static JsonObject Of(LogDriverConfig logging) => new JsonObject { ["driver"] = Text(logging.Driver) }
        .Add("options", logging.Options.Count > 0, () => Texts(logging.Options));

    private static JsonObject Of(HealthCheck health) => health.Test is ["NONE"]
        ? new JsonObject { ["disable"] = true }
        : new JsonObject()
            .Add("interval", health.Interval is not null, () => Duration(health.Interval!.Value))
            .Add("retries", health.Retries is not null, () => health.Retries)
            .Add("start_interval", health.StartInterval is not null, () => Duration(health.StartInterval!.Value))
            .Add("start_period", health.StartPeriod is not null, () => Duration(health.StartPeriod!.Value))
            .Add("test", health.Test.Count > 0, () => Texts(health.Test))
            .Add("timeout", health.Timeout is not null, () => Duration(health.Timeout!.Value));
}

/// <summary>Writes the <c>build</c> section of a service.</summary>
internal static class BuildSectionWriter
{
    public static JsonObject Of(BuildSpec build, StackSpec stack) => new JsonObject { ["context"] = Text(build.Context) }
        .Add("additional_contexts", build.AdditionalContexts.Count > 0, () => Texts(build.AdditionalContexts))
        .Add("args", build.Args.Count > 0, () => new JsonObject(build.Args.Select(a => Member(a.Key, a.Value is { } value ? Text(value) : null))))
        .Add("cache_from", build.CacheFrom.Count > 0, () => Texts(build.CacheFrom))
        .Add("cache_to", build.CacheTo.Count > 0, () => Texts(build.CacheTo))
        .Add("dockerfile", build.Dockerfile is not null, () => Text(build.Dockerfile!))
        .Add("dockerfile_inline", build.DockerfileInline is not null, () => Text(build.DockerfileInline!))
        .Add("entitlements", build.Entitlements.Count > 0, () => Texts(build.Entitlements))
        .Add("extra_hosts", build.ExtraHosts.Count > 0, () => Hosts(build.ExtraHosts))
        .Add("labels", build.Labels.Count > 0, () => Texts(build.Labels))
        .Add("network", build.Network is not null, () => Text(build.Network!))
        .Add("no_cache", build.NoCache, () => true)
        .Add("no_cache_filter", build.NoCacheFilter.Count > 0, () => Texts(build.NoCacheFilter))
        .Add("platforms", build.Platforms.Count > 0, () => Texts(build.Platforms))
        .Add("privileged", build.Privileged, () => true)
        .Add("provenance", build.Provenance is not null, () => Text(build.Provenance!))
        .Add("pull", build.Pull, () => true)
        .Add("sbom", build.Sbom is not null, () => Text(build.Sbom!))
        .Add("secrets", build.Secrets.Count > 0, () => new JsonArray([.. build.Secrets.Select(s => Of(s, stack))]))
        .Add("shm_size", build.ShmSizeBytes > 0, () => Bytes(build.ShmSizeBytes))
        .Add("ssh", build.Ssh.Count > 0, () => Texts(build.Ssh))
        .Add("tags", build.Tags.Count > 0, () => Texts(build.Tags))
        .Add("target", build.Target is not null, () => Text(build.Target!))
        .Add("ulimits", build.Ulimits.Count > 0, () => Ulimits(build.Ulimits));

    private static JsonObject Of(BuildSecret secret, StackSpec stack) => new()
    {
        ["source"] = SecretKey(secret.Source, stack),
        ["target"] = Text(secret.Id),
    };
}

/// <summary>Writes the <c>x-gantry</c> section of a service.</summary>
internal static class GantryExtensionWriter
{
    public static JsonObject Of(ServiceSpec service, StackSpec stack) => new JsonObject()
        .Add("affinity", service.Placement.Affinities.Count > 0, () => Of(service.Placement.Affinities))
        .Add("anti_affinity", service.Placement.AntiAffinities.Count > 0, () => Of(service.Placement.AntiAffinities))
        .Add("cron", service.Cron is not null, () => Of(service.Cron!))
        .Add("ingress", service.Ingress.Count > 0, () => new JsonArray([.. service.Ingress.Select(r => IngressRouteWriter.Of(r, stack))]))
        .Add("job", service.Job is not null, () => Of(service.Job!))
        .Add("node_loss", service.NodeLoss is not null, () => Of(service.NodeLoss!))
        .Add("prefer", service.Placement.Preferences.Count > 0, () => new JsonArray([.. service.Placement.Preferences.Select(Of)]))
        .Add("probes", service.Container.Probes.Count > 0, () => new JsonArray([.. service.Container.Probes.Select(Of)]))
        .Add("release", service.Release is not null, () => Of(service.Release!))
        .Add("strategy", service.Placement.Strategy is not null, () => service.Placement.Strategy!.Value.ToString().ToLowerInvariant());

    private static JsonArray Of(IReadOnlyList<ServiceAffinity> affinities) => new(
    [
        .. affinities.Select(a => new JsonObject { ["service"] = Text(a.Service) }.Add("weight", a.Weight is not null, () => a.Weight)),
    ]);

    private static JsonObject Of(NodePreference preference) =>
        new() { ["constraint"] = Text(preference.Constraint), ["weight"] = preference.Weight };

    private static JsonObject Of(CronPolicy cron) => new JsonObject { ["schedule"] = Text(cron.Schedule) }
        .Add("history", cron.History is not null, () => cron.History)
        .Add("jitter", cron.Jitter > TimeSpan.Zero, () => Duration(cron.Jitter))
        .Add("missed", cron.Missed is CronMissedRunPolicy.Skip, () => "skip")
        .Add("overlap", cron.Overlap is not CronOverlapPolicy.Allow, () => cron.Overlap is CronOverlapPolicy.Forbid ? "forbid" : "replace")
        .Add("timezone", cron.TimeZone is not null, () => Text(cron.TimeZone!));

    // The completions, retries and the back-off are in "deploy".
    private static JsonObject Of(JobPolicy job) => new JsonObject()
        .Add("deadline", job.Deadline is not null, () => Duration(job.Deadline!.Value))
        .Add("parallelism", job.Parallelism is not null, () => job.Parallelism);

    private static JsonObject Of(NodeLossPolicy policy) => new JsonObject()
        .Add("replace_after", policy.Keeps || policy.ReplaceAfter > TimeSpan.Zero, () => policy.Keeps ? "never" : Duration(policy.ReplaceAfter))
        .Add("stop_after", policy.StopAfter is not null, () => Duration(policy.StopAfter!.Value));

    private static JsonObject Of(RolloutPolicy policy) => new JsonObject()
        .Add("drain", policy.Drain is not null, () => Duration(policy.Drain!.Value))
        .Add("keep_old", policy.KeepOld > TimeSpan.Zero, () => Duration(policy.KeepOld))
        .Add("progress_deadline", policy.ProgressDeadline is not null, () => Duration(policy.ProgressDeadline!.Value))
        .Add("rollback", policy.Rollback == RollbackScope.Service, () => "service")
        .Add("steps", policy.Steps.Count > 0, () => new JsonArray([.. policy.Steps.Select(s => new JsonObject { ["percent"] = s.Percent }.Add("pause", s.Pause is not null, () => Duration(s.Pause!.Value)))]))
        .Add("strategy", policy.Strategy != ReleaseStrategy.Rolling, () => policy.Strategy is ReleaseStrategy.Canary ? "canary" : "blue-green");

    private static JsonObject Of(HealthProbe probe)
    {
        var tree = new JsonObject { ["retries"] = probe.Retries };
        tree.Add("interval", probe.Interval is not null, () => Duration(probe.Interval!.Value));
        tree.Add("start_period", probe.StartPeriod > TimeSpan.Zero, () => Duration(probe.StartPeriod));
        tree.Add("timeout", probe.Timeout is not null, () => Duration(probe.Timeout!.Value));
        return tree
            .Add("command", probe.Kind is HealthProbeType.Command, () => Texts(probe.Command ?? []))
            .Add("http", probe.Kind is HealthProbeType.Http, () => new JsonObject { ["path"] = Text(probe.Path), ["port"] = probe.Port })
            .Add("tcp", probe.Kind is HealthProbeType.Tcp, () => new JsonObject { ["port"] = probe.Port });
    }
}

/// <summary>Writes the mounts of a service.</summary>
internal static class MountSectionWriter
{
    /// <summary>Only the short form of a tmpfs supports mount(8) options.</summary>
    public static bool IsShort(Mount mount) => mount is { Type: MountType.Tmpfs, TmpfsOptions: not null };

    public static string Short(Mount mount)
    {
        var options = new List<string>();
        if (mount.SizeBytes > 0)
            options.Add($"size={mount.SizeBytes}");
        if (mount.Mode > 0)
            options.Add($"mode={NumberParser.ModeText(mount.Mode)}");
        options.Add(mount.TmpfsOptions ?? "");
        return $"{mount.Target}:{string.Join(',', options)}";
    }

    public static JsonObject Of(Mount mount, StackSpec stack)
    {
        var tree = new JsonObject { ["target"] = Text(mount.Target), ["type"] = TypeOf(mount.Type) };
        tree.Add("read_only", mount.ReadOnly, () => true);
        tree.Add("source", mount.Source is not null, () => Text(mount.Type is not MountType.Volume ? mount.Source! : VolumeKey(mount.Source!, stack)));

        var bind = new JsonObject()
            .Add("create_host_path", mount.Type is MountType.Bind && !mount.CreateHostPath, () => false)
            .Add("propagation", mount.Propagation is not null, () => mount.Propagation)
            .Add("recursive", mount.Recursive is not null, () => mount.Recursive)
            .Add("selinux", mount.SeLinux is not null, () => mount.SeLinux);
        var tmpfs = new JsonObject()
            .Add("mode", mount.Mode > 0, () => NumberParser.ModeText(mount.Mode))
            .Add("size", mount.SizeBytes > 0, () => Bytes(mount.SizeBytes));
        var volume = new JsonObject()
            .Add("labels", mount.Labels.Count > 0, () => Texts(mount.Labels))
            .Add("nocopy", mount.NoCopy, () => true)
            .Add("subpath", mount.Subpath is not null, () => Text(mount.Subpath!));
        return tree
            .Add("bind", bind.Count > 0, () => bind)
            .Add("tmpfs", tmpfs.Count > 0, () => tmpfs)
            .Add(TypeOf(mount.Type), volume.Count > 0, () => volume);
    }

    private static string TypeOf(MountType type) => type.ToString().ToLowerInvariant();
}

/// <summary>Writes a route of <c>x-gantry.ingress</c>.</summary>
internal static class IngressRouteWriter
{
    public static JsonObject Of(IngressRoute route, StackSpec stack) => Passed(Guarded(new JsonObject { ["port"] = route.Port }, route, stack), route)
        .Add("hosts", route.Hosts.Count > 0, () => Texts(route.Hosts))
        .Add("paths", route.Paths.Count > 0, () => Texts(route.Paths))
        .Add("plain_http", route.AllowsHttp, () => "serve")
        .Add("tls", route.Tls is not null, () => Text(route.Tls!));

    private static JsonObject Guarded(JsonObject tree, IngressRoute route, StackSpec stack) => tree
        .Add("allow", route.Allow.Count > 0, () => Texts(route.Allow))
        .Add("basic_auth", route.BasicAuth is not null, () => Text(stack.Secrets.Any(s => s.Name == route.BasicAuth) ? SecretKey(route.BasicAuth!, stack) : route.BasicAuth!))
        .Add("compress", route.Compresses, () => true)
        .Add("cors_origins", route.CorsOrigins.Count > 0, () => Texts(route.CorsOrigins))
        .Add("forward_auth", route.ForwardAuth is not null, () => new JsonObject { ["address"] = Text(route.ForwardAuth!.Address), ["copy_headers"] = Texts(route.ForwardAuth.CopyHeaders) })
        .Add("deny", route.Deny.Count > 0, () => Texts(route.Deny))
        .Add("maintenance", route.Maintenance is not null, () => Text(route.Maintenance!))
        .Add("max_body_size", route.MaxBodyBytes > 0, () => Bytes(route.MaxBodyBytes))
        .Add("rate_limit", route.RateLimit is not null, () => RateOf(route.RateLimit!));

    private static JsonObject Passed(JsonObject tree, IngressRoute route)
    {
        var headers = new JsonObject()
            .Add("request", route.RequestHeaders.Count > 0, () => Texts(route.RequestHeaders))
            .Add("response", route.ResponseHeaders.Count > 0, () => Texts(route.ResponseHeaders));
        var timeouts = new JsonObject()
            .Add("idle", route.IdleTimeout > TimeSpan.Zero, () => Duration(route.IdleTimeout))
            .Add("response", route.ResponseTimeout > TimeSpan.Zero, () => Duration(route.ResponseTimeout));
        return tree
            .Add("headers", headers.Count > 0, () => headers)
            .Add("health", route.Health is not null, () => new JsonObject { ["interval"] = Duration(route.Health!.Interval), ["path"] = Text(route.Health.Path) })
            .Add("policy", route.Policy != LoadBalancingPolicy.RoundRobin, () => IngressRouteMapper.Policies.First(p => p.Value == route.Policy).Key)
            .Add("protocol", route.IsH2c, () => "h2c")
            .Add("redirect", route.RedirectTo is not null, () => Text(route.RedirectTo!))
            .Add("redirect_permanent", route.IsPermanent, () => true)
            .Add("replace", route.Replace is not null, () => new JsonObject { ["pattern"] = Text(route.Replace!.Pattern), ["with"] = Text(route.Replace.With) })
            .Add("sticky", route.IsSticky, () => true)
            .Add("strip_prefix", route.StripsPrefix, () => true)
            .Add("timeouts", timeouts.Count > 0, () => timeouts);
    }

    private static string RateOf(RateLimit limit) => $"{limit.Requests}/{(limit.Per == TimeSpan.FromSeconds(1) ? 's' : limit.Per == TimeSpan.FromMinutes(1) ? 'm' : 'h')}";
}
