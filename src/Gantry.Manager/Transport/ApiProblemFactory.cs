using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Sources;
using Gantry.Store;

namespace Gantry.Manager.Transport;

/// <summary>
/// The problems that the control API returns, each with its stable code. docs/problem-codes.md lists them; a test
/// compares the two.
/// </summary>
internal static class ApiProblemFactory
{
    /// <param name="kind">A kind of object that is only found by its full name, for example <c>volume</c>.</param>
    public static ApiProblemException CreateFullNameNotFound(string kind, string name) =>
        CreateNotFound($"No {kind} '{name}' found. List them with their full names: GET /v1/{kind}s.");

    public static ApiProblemException CreateInvalidRequest(string detail) =>
        Create(400, "Bad request", "invalid_request", detail);

    public static ApiProblemException CreateUnauthorized(string detail) =>
        Create(401, "Not authenticated", "unauthorized", detail);

    public static ApiProblemException CreateRegistryLoginFailed(string detail) =>
        Create(401, "Login failed", "registry_login_failed", detail);

    public static ApiProblemException CreateWrongPassword(string detail) =>
        Create(401, "Login failed", "login_failed", detail);

    public static ApiProblemException CreateOtpRequired() =>
        Create(
            401,
            "One-time password required",
            LoginRequest.OtpRequired,
            "Also enter the code of your authenticator app."
        );

    public static ApiProblemException CreateForbidden(string detail) => Create(403, "Not allowed", "forbidden", detail);

    /// <param name="rejection">The result of a <see cref="Caller"/> permission check.</param>
    /// <exception cref="ApiProblemException">The permission check failed.</exception>
    public static void ThrowIfForbidden(StackChangeOutcome.Forbidden? rejection)
    {
        if (rejection is not null)
            throw CreateForbidden(rejection.Reason);
    }

    /// <exception cref="ApiProblemException">The store may be older than what is on the nodes.</exception>
    public static void ThrowIfRestoring(Snapshot state)
    {
        if (state.Settings.IsRestoring)
            throw CreateRefused(
                "This is not possible while the cluster is being restored from a backup. Run 'gantry cluster status' to see what the restore waits for."
            );
    }

    public static ApiProblemException CreateNotFound(string detail) => Create(404, "Not found", "not_found", detail);

    public static ApiProblemException CreateMethodNotAllowed(string detail) =>
        Create(405, "Method not allowed", "invalid_request", detail);

    public static ApiProblemException CreateConflict(string detail) => Create(409, "Conflict", "conflict", detail);

    public static ApiProblemException CreateAlreadyApplied() =>
        Create(
            409,
            "Already applied",
            FailoverProtocol.AlreadyApplied,
            "The change was applied, but its response was lost in a restart or a change of the leader. Run 'gantry events' to see the change. If it created a token, revoke that token and create another."
        );

    public static ApiProblemException CreateKeyReused(string key) =>
        CreateRefused(
            $"Idempotency-Key '{key}' was already used for a different request within the last ten minutes. Use a new key."
        );

    public static ApiProblemException CreateVolumeIsShared(string name) =>
        Create(
            409,
            "Shared volume",
            VolumeItem.SharedProblemCode,
            $"Volume {name} is shared. Remove it with DELETE /v1/shared-volumes/{name}."
        );

    public static ApiProblemException CreateAmbiguous(string detail) =>
        Create(409, "Ambiguous name", "ambiguous_name", detail);

    public static ApiProblemException CreateRevisionGone(string detail) =>
        Create(410, "Revision gone", "revision_gone", detail);

    public static ApiProblemException CreateLogsGone(string detail) => Create(410, "Logs gone", "logs_gone", detail);

    public static ApiProblemException CreatePreconditionFailed(string detail) =>
        CreatePreconditionFailed(new PreconditionFailure(detail));

    public static ApiProblemException CreatePreconditionFailed(PreconditionFailure failure) =>
        new(
            Create(412, "Changed in the meantime", "precondition_failed", failure.Message).Problem with
            {
                NamesCommand = failure.NamesCommand,
            }
        );

    public static ApiProblemException CreateTooLarge(string detail) => Create(413, "Too large", "too_large", detail);

    public static ApiProblemException CreateMisdirected(string detail) =>
        Create(421, "Unknown host name", "unknown_host", detail);

    public static ApiProblemException CreateUnsupportedMediaType() =>
        Create(415, "Unsupported media type", "invalid_request", "Send application/json.");

    public static ApiProblemException CreateRefused(string detail) => Create(422, "Refused", "refused", detail);

    public static ApiProblemException CreateRefused(IReadOnlyList<string> problems) =>
        new(
            new ApiProblem(
                "Refused",
                422,
                $"Rejected for {problems.Count} reasons. Nothing was changed.",
                "refused",
                problems
            )
        );

    public static ApiProblemException CreateNoBuilder(string detail) =>
        Create(422, "No builder", ClusterBuild.NoBuilderCode, detail);

    public static ApiProblemException CreateDangerous(IReadOnlyList<Danger> dangers) => new(Danger.ToProblem(dangers));

    public static ApiProblemException CreateFileConflict(IReadOnlyList<FileConflict> conflicts) =>
        new(
            new ApiProblem(
                "File conflict",
                422,
                "Files of the project conflict with those in a volume. Nothing was changed.",
                "file_conflict",
                [.. conflicts.Select(conflict => conflict.Describe())]
            )
            {
                FileConflicts = conflicts,
            }
        );

    public static ApiProblemException CreateInvalidCompose(IReadOnlyList<string> problems) =>
        new(
            new ApiProblem(
                "Invalid compose file",
                422,
                "The compose files have errors. Nothing was changed.",
                "invalid_compose",
                problems
            )
        );

    public static ApiProblemException CreateTooManyRequests(string detail) =>
        Create(429, "Too many requests", "too_many_requests", detail);

    public static ApiProblemException CreateInternalError() =>
        Create(
            500,
            "Internal error",
            "internal",
            "The server failed to process this request; see its log for the reason. The change may or may not have been made: check before you retry."
        );

    public static ApiProblemException CreateWorkerUnreachable(string detail) =>
        Create(503, "Worker unreachable", "worker_unreachable", detail);

    public static ApiProblemException CreateSecretsLocked(string detail) =>
        Create(503, "Secrets locked", "secrets_locked", detail);

    public static ApiProblemException CreateStoreUnavailable(string detail) =>
        Create(503, "Store unavailable", "store_unavailable", detail);

    public static ApiProblemException CreateLeaderChanged() =>
        Create(
            503,
            "Leader changed",
            FailoverProtocol.LeaderChanged,
            "The leading manager failed or changed during this request. A change may or may not have been saved: check before you retry, or retry with the same Idempotency-Key."
        );

    public static ApiProblemException CreateNoLeader(bool hasExternalEtcd = false) =>
        Create(
            503,
            "No leader",
            FailoverProtocol.NoLeader,
            hasExternalEtcd
                ? "This manager cannot reach a leader, and cannot take over. Containers keep running. Check that etcd has a quorum and has lost no data: see 'gantry health' and the log on this manager."
                : "This manager cannot reach a leader or a majority of the managers. Containers keep running. Start or reconnect the other managers. If they are lost for good, run 'gantry cluster recover' on the machine of this manager."
        );

    public static ApiProblemException CreateStoreFull(string detail) => Create(507, "Store full", "store_full", detail);

    public static ApiProblemException Create(int status, string title, string code, string detail) =>
        new(new ApiProblem(title, status, detail, code));
}
