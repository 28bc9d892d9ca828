namespace Gantry.Model.Services;

/// <summary>What the registry said at the last check of a service that has an <see cref="ImageUpdatePolicy"/>.</summary>
/// <param name="Service">The full name.</param>
/// <param name="Running">The digest that the service had then. The check says nothing about any other.</param>
/// <param name="Digest">The digest of the tag; null before the first answer.</param>
public sealed record ImageCheck(string Service, DateTimeOffset CheckedAt, string? Running = null, string? Digest = null)
{
    /// <summary>The last digest that was deployed. It is not tried again after a rollback.</summary>
    public string? Tried { get; init; }

    /// <summary>The revision of the stack that had <see cref="Tried"/>. Images of one revision are tried again together.</summary>
    public int? TriedRevision { get; init; }

    /// <summary>Why the check failed; null if it did not.</summary>
    public string? Problem { get; init; }

    /// <summary>Why a new image was not deployed, although the policy asks for it.</summary>
    public string? Obstacle { get; init; }
}
