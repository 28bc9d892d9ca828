using System.Collections.ObjectModel;
using System.Security.Cryptography;
using System.Text;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>Creates and revokes the tokens that let machines join.</summary>
internal sealed class JoinTokenOperations(
    StateStore store,
    IdGenerator ids,
    ClusterCertificateAuthority authority,
    TimeProvider time
)
{
    private const int SecretBytes = 16;
    private const int MaxUses = 1_000;
    private static readonly TimeSpan MinLifetime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(365);

    /// <returns>The token and its text for the machine; the text is never shown again.</returns>
    public async ValueTask<(JoinToken Token, EncodedJoinToken Text)> CreateAsync(
        CreateJoinTokenRequest request,
        JoinTokenEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var (role, lifetime, uses) = (request.Role, TimeSpan.FromSeconds(request.LifeSeconds), request.Uses);
        if ((Validate(role, lifetime, uses) ?? LabelValidator.Validate("A join token", request.Labels)) is { } invalid)
            throw ApiProblemFactory.CreateRefused(invalid);

        if (request is { Replaces: not null, Uses: > 1 })
            throw ApiProblemFactory.CreateRefused("Only one machine can replace a node. Remove --uses.");

        var secret = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(SecretBytes));
        var now = time.GetUtcNow();
        var token = new JoinToken(
            ids.CreateJoinTokenId(),
            role,
            SHA256.HashData(Encoding.UTF8.GetBytes(secret)),
            now,
            now + lifetime,
            uses,
            call.Actor.Name
        )
        {
            Labels = request.Labels ?? ReadOnlyDictionary<string, string>.Empty,
        };
        return await store.UpdateAsync(
            tx =>
            {
                if (condition.Check(tx.State, id: null) is { } conflict)
                    throw ApiProblemFactory.CreatePreconditionFailed(conflict);
                var replaced = request.Replaces is { } name ? tx.State.ResolveNode(name) : null;
                if (replaced is not null && NodeIdentityRules.CheckReplacement(tx.State, replaced) is { } problem)
                    throw ApiProblemFactory.CreateRefused(problem);

                ForgetOld(tx, now);
                tx.Put(token with { Replaces = replaced?.Id });
                tx.AddEvent(
                    call.Actor.CreateEvent(
                        now,
                        EventType.JoinTokenCreated,
                        $"{call.Actor} created join token {token.Id.Value.Shown} for {uses} {(uses == 1 ? "machine" : "machines")}, valid until {token.ExpiresAt:u}."
                    )
                );
                return (token, new EncodedJoinToken(authority.Fingerprint, token.Id, secret));
            },
            call.IsDryRun,
            ct
        );
    }

    public ValueTask<JoinToken> RevokeAsync(
        JoinTokenId id,
        JoinTokenEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) =>
        store.UpdateAsync(
            tx =>
            {
                if (tx.State.Find(id) is not { } token)
                    throw ApiProblemFactory.CreateNotFound(
                        $"Join token '{id}' not found. List join tokens with 'gantry node token ls'."
                    );
                if (condition.Check(tx.State, id) is { } conflict)
                    throw ApiProblemFactory.CreatePreconditionFailed(conflict);
                tx.Remove(id);
                tx.AddEvent(
                    call.Actor.CreateEvent(
                        time.GetUtcNow(),
                        EventType.JoinTokenRevoked,
                        $"{call.Actor} revoked join token {id.Value.Shown}."
                    )
                );
                return token;
            },
            call.IsDryRun,
            ct
        );

    private static string? Validate(NodeRole role, TimeSpan lifetime, int uses)
    {
        if (role is not (NodeRole.Worker or NodeRole.Manager))
            return "The role of a join token must be worker or manager.";
        if (lifetime < MinLifetime || lifetime > MaxLifetime)
            return "The lifetime of a join token must be from 1 minute to 365 days.";
        return uses is >= 1 and <= MaxUses ? null : $"A join token can be valid for 1 to {MaxUses} machines.";
    }

    // Expired tokens are kept for a week, so that users can see why a token no longer works.
    private static void ForgetOld(Transaction tx, DateTimeOffset now)
    {
        foreach (var old in tx.State.JoinTokens.Where(t => now - t.ExpiresAt > TimeSpan.FromDays(7)).ToList())
            tx.Remove(old.Id);
    }
}
