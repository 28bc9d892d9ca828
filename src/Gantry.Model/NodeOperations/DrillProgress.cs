namespace Gantry.Model.NodeOperations;

/// <summary>The test restore that a drill has begun last.</summary>
/// <param name="Backup">The ID of the backup.</param>
/// <param name="Name">Part of the names of its service and its volumes.</param>
public sealed record DrillProgress(string Backup, string Name);
