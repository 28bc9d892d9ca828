namespace Gantry.Model.Managers;

/// <summary>Sent by a manager to find the leader, and then several times a second. Only a leader answers it.</summary>
/// <param name="MemberId">The sender's <see cref="ManagerMember.Id"/>.</param>
/// <param name="Version">The sender's version of Gantry.</param>
/// <param name="UnlockKey">Opens secrets that have a passphrase; null if the sender cannot. Kept in memory only.</param>
public sealed record ManagerPing(string MemberId, string Version, EtcdMemberStatus Etcd, byte[]? UnlockKey = null)
{
    /// <summary>Where the sender's API is now.</summary>
    public string? Address { get; init; }

    /// <summary>Where the sender's etcd member is now.</summary>
    public string? PeerUrl { get; init; }

    /// <summary>The newest data version that the sender reads; 0 if it checks none.</summary>
    public int DataVersion { get; init; }

    /// <summary>Whether the sender only tries its binary, and may still return to the previous one.</summary>
    public bool IsOnTrial { get; init; }

    /// <summary>How full the disk of the manager's data directory is, from 0 to 1. Null if that is unknown.</summary>
    public double? DiskShare { get; init; }

    /// <summary>
    /// A hash for each <see cref="SharedOption"/> that the sender was started with.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Options { get; init; }
}
