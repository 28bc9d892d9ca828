using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Users;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>Finds the tokens and access keys whose expiry would stop a program. Pure.</summary>
internal static class TokenConditions
{
    /// <summary>How long the condition outlasts the token, so that the expiry is not reported as the end of the problem.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromDays(7);

    // Viewers see conditions but not the tokens of others, so neither its name nor its user is given.
    public static IEnumerable<Condition> Derive(Snapshot state, DateTimeOffset now) =>
        from token in state.Credentials
        let since = ClusterConditions.GetWarningTime(token.CreatedAt, token.ExpiresAt)
        where since < now && IsInLongUse(token) && !IsForgotten(token, now)
        where
            !state.Credentials.Any(next =>
                (next.User, next.Name, next.Kind) == (token.User, token.Name, token.Kind)
                && next.ExpiresAt > token.ExpiresAt
            )
        orderby token.ExpiresAt
        select new Condition(
            Condition.OfToken,
            $"{token.Id}",
            ConditionType.TokenExpiring,
            ConditionReason.NotRenewed,
            $"It {(token.ExpiresAt > now ? "is" : "was")} valid until {token.ExpiresAt:u}.",
            $"Create another with the same name and user, and give it to the program that uses this one. See: gantry token ls --filter id={token.Id}"
        )
        {
            Since = since,
        };

    /// <summary>Whether the credential has expired, and no condition needs its record any more.</summary>
    public static bool IsForgotten(Credential credential, DateTimeOffset now) =>
        now >= credential.ExpiresAt + (IsInLongUse(credential) ? Aftermath : TimeSpan.Zero);

    private static bool IsInLongUse(Credential token) =>
        token is { Purpose: CredentialPurpose.Automation, LastUsedAt: not null };
}
