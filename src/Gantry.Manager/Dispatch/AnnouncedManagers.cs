namespace Gantry.Manager.Dispatch;

/// <summary>What a worker was told about the managers at the start of its session.</summary>
/// <param name="Addresses">The addresses of all managers.</param>
/// <param name="Promotion">The ID of the member that the node is to become; null if it is not being promoted.</param>
internal sealed record AnnouncedManagers(IReadOnlySet<string> Addresses, string? Promotion);
