using Gantry.Manager.Changes;
using Gantry.Store;

namespace Gantry.Manager.Transport;

/// <summary>Tells the control API in which term of leadership it serves a request.</summary>
/// <param name="IsReplicated">Whether another manager can take over.</param>
/// <param name="ConfirmAsync">Asks the quorum whether the term still holds.</param>
/// <param name="Ended">Cancelled when the term's store closes.</param>
internal sealed record TermFeature(bool IsReplicated, Func<Task<bool>> ConfirmAsync, CancellationToken Ended)
{
    /// <summary>Whether the request has failed for a reason that the next leader does not have.</summary>
    public bool IsCauseOf(Exception failure) =>
        failure switch
        {
            StoreUnavailableException { Reason: not StoreFailureReason.Full } when IsReplicated => true,
            ApiProblemException or ChangeRefusedException => false,
            _ => Ended.IsCancellationRequested,
        };
}
