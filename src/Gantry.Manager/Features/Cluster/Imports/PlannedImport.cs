using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Importing;

namespace Gantry.Manager.Features.Cluster.Imports;

/// <summary>Everything that the import of one group of stacks does.</summary>
/// <param name="Summary">What the user sees, with the generated files.</param>
/// <param name="Record">What is stored for the undo.</param>
/// <param name="Networks">Networks that several of the stacks use. They belong to none.</param>
/// <param name="Configs">The same for configs, by name.</param>
/// <param name="Labels">The labels that nodes lack.</param>
internal sealed record PlannedImport(
    ImportPlanGroup Summary,
    StackImport Record,
    IReadOnlyList<ImportedSecret> Secrets,
    IReadOnlyList<CreateNetworkRequest> Networks,
    IReadOnlyDictionary<string, byte[]> Configs,
    IReadOnlyDictionary<NodeId, Dictionary<string, string>> Labels
)
{
    /// <summary>Changes with the files, and with the containers and volumes that are taken over.</summary>
    public string ComputeFingerprint() =>
        StableHash.ComputeSha256Hex(
            JsonSerializer.Serialize(Record, ApiJsonContext.Default.StackImport)
                + JsonSerializer.Serialize(
                    Summary with
                    {
                        Steps = [],
                        Warnings = [],
                    },
                    ApiJsonContext.Default.ImportPlanGroup
                )
        );
}

/// <summary>A secret, and the running container in which to read it.</summary>
internal sealed record ImportedSecret(string Name, NodeId Node, string Container, string Path);
