namespace Gantry.Manager.Features.Cluster.Imports;

/// <summary>The event types of imports. docs/event-types.md describes them.</summary>
internal static class ImportEventType
{
    public const string Requested = "import.requested";
    public const string UndoRequested = "import.undo_requested";
}
