using Gantry.Model.Backups;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/backups/run</c>.</summary>
/// <param name="Name"><c>cluster</c>, or the full name of a service with <c>x-gantry.backup</c>.</param>
public sealed record RunBackupRequest(string Name = BackupStatus.Cluster);
