namespace Gantry.Model.Api;

/// <summary>A scheduled backup that is kept on the manager or in S3.</summary>
/// <param name="Name"><c>cluster</c>, or the full name of the service whose volume it holds.</param>
/// <param name="Location">A file on the manager, or an S3 URL.</param>
public sealed record BackupFileItem(string Name, string Location, long Bytes, DateTimeOffset CreatedAt);
