using System.Globalization;
using System.Text.Json.Nodes;
using Gantry.Compose;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;

namespace Gantry.Manager.Features.Apps.Standalone;

/// <summary>Converts a request of the task API to a compose file. Pure.</summary>
internal static class TaskFileBuilder
{
    public static string FormatPin(NodeId node) => $"node.id == {node}";

    /// <param name="node">Null lets the scheduler choose.</param>
    /// <exception cref="ApiProblemException">The health check has no port.</exception>
    public static SingleServiceFile Build(RunTaskRequest request, NodeId? node)
    {
        var file = SingleServiceFile.Create(request.Name);
        file.Set("image", SingleServiceFile.Quote(request.Image));
        file.Set("command", ToList(request.Command));
        file.Set("environment", ToList(request.Env));
        file.Set("ports", ToList(request.Ports));
        file.Set("restart", SingleServiceFile.Quote(request.RestartPolicy is { Length: > 0 } policy ? policy : "no"));
        foreach (var amounts in (string[])["deploy.resources.limits", "deploy.resources.reservations"])
        {
            file.Set($"{amounts}.cpus", request.Cpu?.ToString("0.#########", CultureInfo.InvariantCulture));
            file.Set($"{amounts}.memory", request.Memory?.ToString(CultureInfo.InvariantCulture));
        }

        if (node is { } id)
            file.Set("deploy.placement.constraints", ToList([FormatPin(id)]));
        file.Set("x-gantry.disk", request.Disk?.ToString(CultureInfo.InvariantCulture));
        if (request.HealthCheck is { Length: > 0 } path)
            file.Set(
                "x-gantry.probe.http",
                new JsonObject { ["path"] = SingleServiceFile.Quote(path), ["port"] = GetFirstPort(request) }
            );
        return file;
    }

    private static JsonArray? ToList(IReadOnlyList<string>? texts) =>
        texts is [_, ..] ? new JsonArray([.. texts.Select(SingleServiceFile.Quote)]) : null;

    private static JsonNode GetFirstPort(RunTaskRequest request) =>
        request.Ports is [var port, ..]
            ? SingleServiceFile.Quote(port.Split(':')[^1].Split('/')[0])
            : throw ApiProblemFactory.CreateRefused("healthCheck is a path on the first of ports. Add a port.");
}
