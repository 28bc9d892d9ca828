using Gantry.Model.Backups;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/backups/run</c> and <c>POST /v1/backups/verify</c>.</summary>
/// <param name="Name"><c>cluster</c>, or the full name of a service with volumes. For a backup, also the name of a stack.</param>
/// <param name="NoPin">The backups of volumes expire like scheduled ones, instead of being pinned.</param>
public sealed record RunBackupRequest(string Name = BackupStatus.Cluster, bool NoPin = false);
