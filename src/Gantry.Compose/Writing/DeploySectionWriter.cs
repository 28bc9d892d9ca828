using System.Text.Json.Nodes;
using Gantry.Model.Services;
using static Gantry.Compose.Writing.ComposeDocumentBuilder;

namespace Gantry.Compose.Writing;

/// <summary>Writes the <c>deploy</c> section of a service.</summary>
internal static class DeploySectionWriter
{
    public static JsonObject ToJson(ServiceSpec service)
    {
        var (limits, reservation) = (service.Container.Limits, service.Container.Reservation);
        var requests = service.Container.Devices?.Requests ?? [];
        var reserved = ToJson(reservation)
            .Add("devices", requests.Count > 0, () => HostSettingsWriter.ToJson(requests))
            .Add("generic_resources", service.GenericResources.Count > 0, () => ToJson(service.GenericResources));
        var isGlobal = service.Mode.IsGlobal;
        return new JsonObject { ["mode"] = FormatMode(service.Mode) }
            .Add("endpoint_mode", service.EndpointMode is not null, () =>
                service.EndpointMode is EndpointMode.Vip ? "vip" : "dnsrr"
            )
            .Add("labels", service.Labels.Count > 0, () => WriteTexts(service.Labels))
            .Add("placement", HasPlacement(service.Placement), () => ToJson(service.Placement))
            .Add("replicas", !isGlobal, () => service.Replicas)
            .Add("resources", limits != ComputeResources.None || reserved.Count > 0, () =>
                new JsonObject()
                    .Add("limits", limits != ComputeResources.None, () => ToJson(limits))
                    .Add("reservations", reserved.Count > 0, () => reserved)
            )
            .Add("restart_policy", true, () => ToJson(service.Restart))
            .Add("rollback_config", service.Rollback is not null, () => ToJson(service.Rollback!))
            .Add("update_config", service.Update is not null, () => ToJson(service.Update!));
    }

    private static string FormatMode(ServiceMode mode) =>
        mode switch
        {
            ServiceMode.Global => "global",
            ServiceMode.ReplicatedJob => "replicated-job",
            ServiceMode.GlobalJob => "global-job",
            ServiceMode.Replicated or ServiceMode.Unrecognized => "replicated",
            _ => throw new InvalidOperationException($"The service mode {mode} cannot be written to a compose file."),
        };

    private static JsonObject ToJson(UpdatePolicy policy) =>
        new JsonObject { ["parallelism"] = policy.Parallelism }
            .Add("delay", policy.Delay > TimeSpan.Zero, () => WriteDuration(policy.Delay))
            .Add("order", policy.Order is not null, () =>
                policy.Order is UpdateOrder.StartFirst ? "start-first" : "stop-first"
            )
            .Add("failure_action", policy.FailureAction is not null, () =>
                policy.FailureAction!.Value.ToString().ToLowerInvariant()
            )
            .Add("max_failure_ratio", policy.MaxFailureRatio > 0, () => policy.MaxFailureRatio)
            .Add("monitor", policy.Monitor is not null, () => WriteDuration(policy.Monitor!.Value));

    private static bool HasPlacement(Placement placement) =>
        placement.Constraints.Count > 0 || placement.SpreadOver.Count > 0 || placement.MaxReplicasPerNode > 0;

    private static JsonObject ToJson(Placement placement) =>
        new JsonObject()
            .Add("constraints", placement.Constraints.Count > 0, () => WriteTexts(placement.Constraints))
            .Add("max_replicas_per_node", placement.MaxReplicasPerNode > 0, () => placement.MaxReplicasPerNode)
            .Add("preferences", placement.SpreadOver.Count > 0, () =>
                new JsonArray([.. placement.SpreadOver.Select(p => new JsonObject { ["spread"] = WriteText(p) })])
            );

    private static JsonObject ToJson(ComputeResources amounts) =>
        new JsonObject()
            .Add("cpus", amounts.CpuNanos > 0, () => WriteCpus(amounts.CpuNanos))
            .Add("memory", amounts.MemoryBytes > 0, () => WriteBytes(amounts.MemoryBytes))
            .Add("pids", amounts.Pids > 0, () => amounts.Pids);

    private static JsonArray ToJson(IReadOnlyList<GenericResource> resources) =>
        new([
            .. resources.Select(r => new JsonObject
            {
                ["discrete_resource_spec"] = new JsonObject { ["kind"] = WriteText(r.Kind), ["value"] = r.Value },
            }),
        ]);

    private static JsonObject ToJson(RestartPolicy policy) =>
        new JsonObject
        {
            ["condition"] =
                policy.Condition is RestartCondition.None ? "none"
                : policy.Condition is RestartCondition.OnFailure ? "on-failure"
                : "any",
        }
            .Add("delay", policy.Delay > TimeSpan.Zero, () => WriteDuration(policy.Delay))
            .Add("max_attempts", policy.MaxAttempts is not null, () => policy.MaxAttempts)
            .Add("window", policy.Window > TimeSpan.Zero, () => WriteDuration(policy.Window));
}
