using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Deployments;

namespace Gantry.Cli.Commands.Apps.Deployments;

/// <summary>Defines the table that lists deployments.</summary>
internal static class DeploymentTableDefinition
{
    public static TableDefinition<Deployment> Create() =>
        new(
            ApiJsonContext.Default.Deployment,
            deployment => deployment.Id.ToString(),
            deployment => deployment.Id.ToString(),
            [
                new("ID", (deployment, cell) => cell.FormatId(deployment.Id.ToString())),
                new("STACK", (deployment, _) => deployment.Stack),
                new("SERVICE", (deployment, _) => deployment.Service ?? ""),
                new("KIND", (deployment, _) => $"{deployment.Kind}".ToLowerInvariant()),
                new("REVISION", (deployment, _) => $"{deployment.FromRevision} → {deployment.ToRevision}"),
                new("TASKS", (deployment, _) =>
                    $"{deployment.Services.Sum(s => s.Done)}/{deployment.Services.Sum(s => s.Wanted)}"
                ),
                new("STATE", (deployment, _) => deployment.FormatState()),
                new("BY", (deployment, _) => deployment.CreatedBy),
                new("CREATED", (deployment, cell) => AgeFormatter.FormatAgo(cell.Now, deployment.CreatedAt)),
                new("REASON", (deployment, cell) => cell.Truncate(GetReason(deployment), 60)),
                new("MESSAGE", (deployment, cell) => cell.Truncate(deployment.FormatMessage() ?? "", 40)),
                new(
                    "TOOK",
                    (deployment, _) =>
                        deployment.FinishedAt is { } end ? AgeFormatter.FormatShort(end - deployment.CreatedAt) : "",
                    IsWide: true
                ),
            ],
            new Dictionary<string, FilterKeyDefinition<Deployment>>
            {
                ["id"] = new(deployment => [deployment.Id.ToString()], FilterMatchMode.Beginning),
                ["stack"] = new(deployment => [deployment.Stack]),
                ["service"] = new(deployment => [deployment.Service ?? "", $"{deployment.Stack}_{deployment.Service}"]),
                ["kind"] = new(deployment => [$"{deployment.Kind}"]),
                ["state"] = new(deployment => [$"{deployment.State}", deployment.FormatState()]),
            }
        );

    private static string GetReason(Deployment deployment) =>
        deployment.Reason ?? deployment.Services.Select(s => s.Blocked).FirstOrDefault(b => b is not null) ?? "";
}
