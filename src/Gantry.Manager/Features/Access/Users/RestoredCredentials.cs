using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>A backup does not know of later revocations, so a restore makes such credentials valid again. Pure.</summary>
internal static class RestoredCredentials
{
    /// <summary>Names the valid credentials of a restored store in the audit log.</summary>
    public static void Record(Transaction tx, DateTimeOffset now)
    {
        var valid = AdminCredential
            .ListWithOthers(tx.State)
            .Where(credential => credential.ExpiresAt > now)
            .Select(UserItemMapper.ToReference)
            .ToList();
        if (valid.Count > 0)
            tx.AddEvent(
                Actor.Manager.CreateEvent(
                    now,
                    EventType.CredentialRestored,
                    $"These credentials are valid after the restore, even if they were revoked after its backup: {CredentialReference.Format(valid)}."
                )
            );
    }
}
