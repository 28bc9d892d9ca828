using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.MonitorStackHealth;

/// <summary>Decides whether each part of the monitor stack works. Pure.</summary>
internal static class MonitorEvaluator
{
    public const string Prometheus = "prometheus";

    private const string Gantry = "gantry";

    /// <summary>The parts that can respond and still do nothing, with the name of what they should have.</summary>
    private static readonly Dictionary<string, string> Work = new()
    {
        [Prometheus] = "connected Alertmanagers",
        ["cadvisor"] = "containers of services",
        ["loki"] = "log lines received in 15 minutes",
        ["alloy"] = "log lines sent in 15 minutes",
    };

    public static List<MonitorPart> Evaluate(Snapshot state, MonitorObservations seen)
    {
        var services = state
            .GetServices(MonitorStatus.Stack)
            .Where(s => s is { IsRemoved: false, FileSpec.Mode.IsJob: false })
            .ToList();
        var parts = services.ConvertAll(service =>
            EvaluateService(service, ReplicaCounts.FromService(state, service), seen)
        );
        if (seen.Failure is not null)
            return parts;

        const string Renew =
            "Run 'gantry monitor init' to renew the token and the CA, and check the managers' addresses in prometheus.yml.";
        const string Join =
            $"Check the labels prometheus.io/port and path, and that the service is on the network {MonitorStatus.Stack}_scrape.";
        var applications = seen
            .Values.Keys.Select(key => key.Job)
            .Except([Gantry, .. services.Select(s => s.FullName)]);
        return
        [
            .. parts,
            EvaluateTargets(Gantry, Gantry, expected: 1, seen, Renew),
            .. applications
                .Order(StringComparer.Ordinal)
                .Select(job => EvaluateTargets(job, job, expected: 1, seen, Join)),
        ];
    }

    private static MonitorPart EvaluateService(Service service, ReplicaCounts count, MonitorObservations seen)
    {
        if (service.IsStopped)
            return new(service.Name, IsWorking: false, "Stopped. Start it with 'gantry monitor init'.");
        if (count.InService < Math.Max(1, count.Wanted))
            return new(
                service.Name,
                IsWorking: false,
                $"{count.InService} of {count.Wanted} replicas are ready. See 'gantry explain {service.FullName}'."
            );
        if (seen.Failure is { } failure)
            return new(service.Name, IsWorking: false, $"Running, but Prometheus cannot be asked: {failure}");

        var hint = $"See 'gantry logs {service.FullName}'.";
        var targets = EvaluateTargets(service.Name, service.FullName, count.Wanted, seen, hint);
        if (!targets.IsWorking || !Work.TryGetValue(service.Name, out var what))
            return targets;
        var amount = seen.Get("work", service.FullName);
        return new(
            service.Name,
            amount > 0,
            $"{targets.Detail} Number of {what}: {amount}.{(amount > 0 ? "" : $" {hint}")}"
        );
    }

    private static MonitorPart EvaluateTargets(
        string name,
        string job,
        int expected,
        MonitorObservations seen,
        string hint
    )
    {
        var (up, total) = (seen.Get("up", job), Math.Max(expected, seen.Get("targets", job)));
        return new(name, up == total, $"Targets up: {up} of {total}.{(up == total ? "" : $" {hint}")}");
    }
}
