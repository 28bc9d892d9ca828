using System.Collections.Immutable;
using Gantry.Model.Stacks;

namespace Gantry.Store.Tables;

/// <summary>Maps unique claims to the objects that hold them. Persistent: a change creates a new index.</summary>
internal sealed class ResourceClaimIndex
{
    public static readonly ResourceClaimIndex Empty = new(
        ImmutableDictionary.Create<string, ImmutableArray<ResourceClaimHolder>>(StringComparer.Ordinal)
    );

    private readonly ImmutableDictionary<string, ImmutableArray<ResourceClaimHolder>> _holders;

    private ResourceClaimIndex(ImmutableDictionary<string, ImmutableArray<ResourceClaimHolder>> holders) =>
        _holders = holders;

    /// <returns>
    /// An object other than <paramref name="claimant"/> that holds one of the claims; null when all are free.
    /// </returns>
    public ResourceClaimHolder? FindOther(StoredObjectKey claimant, IReadOnlyList<ExclusiveResourceClaim> claims)
    {
        foreach (var claim in claims)
        {
            foreach (var holder in _holders.GetValueOrDefault(claim.Name, []))
            {
                if (holder.Key != claimant && holder.Claim.ConflictsWith(claim))
                    return holder;
            }
        }

        return null;
    }

    public ResourceClaimIndex With(
        StoredObjectKey key,
        IReadOnlyList<ExclusiveResourceClaim> old,
        IReadOnlyList<ExclusiveResourceClaim> claims
    )
    {
        if (old.SequenceEqual(claims))
            return this;

        var holders = _holders.ToBuilder();
        foreach (var claim in old)
        {
            var others = holders[claim.Name].Remove(new ResourceClaimHolder(key, claim));
            if (others.IsEmpty)
                holders.Remove(claim.Name);
            else
                holders[claim.Name] = others;
        }

        foreach (var claim in claims)
            holders[claim.Name] = holders.GetValueOrDefault(claim.Name, []).Add(new ResourceClaimHolder(key, claim));
        return new ResourceClaimIndex(holders.ToImmutable());
    }
}

/// <summary>An object and a unique claim that it holds.</summary>
internal sealed record ResourceClaimHolder(StoredObjectKey Key, ExclusiveResourceClaim Claim);
