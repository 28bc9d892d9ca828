using System.Text.Json;
using Gantry.Model.Migrations;
using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.Worker.Volumes;

/// <summary>What the volume of a writable relative mount has received.</summary>
/// <param name="Tree">The digest of the last tree that was merged into it; null if none is known.</param>
internal sealed record DeliveryRecord(string? Tree = null)
{
    /// <summary>Of the content of that tree; null if it is unknown.</summary>
    public string? Checksum { get; init; }

    /// <summary>How many chunks and links that tree has.</summary>
    public int Size { get; init; }

    /// <summary>Identifies the last delivery that was applied or passed over.</summary>
    public string? Handled { get; init; }

    /// <inheritdoc cref="ProjectVolumeStatus.HighestDelivery"/>
    public int HighestDelivery { get; init; }

    /// <inheritdoc cref="ProjectVolumeStatus.RestoreId"/>
    public string? RestoreId { get; init; }

    /// <summary>The merge that has begun to change files, and has not ended.</summary>
    public MergeRequest? Pending { get; init; }

    /// <summary>The last deploy that has replaced files, until it is rolled back; null if there is none.</summary>
    public SetAsideRecord? SetAside { get; init; }

    public static string FormatKey(string tree, FileDelivery? delivery) => $"{delivery?.Number ?? 0}/{tree}";

    /// <returns>An empty record if the text is missing or damaged.</returns>
    public static DeliveryRecord Parse(string? text)
    {
        var json = UnversionedDataMigration.ConvertDeliveryRecord(text ?? "{}");
        try
        {
            return JsonSerializer.Deserialize(json, DeliveryRecordJsonContext.Default.DeliveryRecord) ?? new();
        }
        catch (JsonException)
        {
            return new();
        }
    }

    /// <summary>Returns JSON in ASCII.</summary>
    public string Format() => JsonSerializer.Serialize(this, DeliveryRecordJsonContext.Default.DeliveryRecord);
}

internal sealed record MergeRequest(string Tree, FileDelivery Delivery, MergeMode Mode);

/// <param name="Volume">The kept copy that has the replaced files.</param>
/// <param name="Delivery">The number of the delivery that has replaced them.</param>
/// <param name="Tree">The digest of the tree that they belong to; null if the kept copy may lack some of them.</param>
internal sealed record SetAsideRecord(string Volume, int Delivery, string? Tree);

internal enum MergeMode
{
    /// <summary>The volume is empty, and gets every file.</summary>
    Fill,

    /// <summary>A conflict fails the task, and with it the release.</summary>
    Deploy,

    /// <summary>Data stays. In a conflict about a text file, the project wins.</summary>
    Rollback,

    /// <summary>No deploy has seen this content, as after a restore. Data stays, and a conflict leaves everything as it is.</summary>
    CatchUp,
}
