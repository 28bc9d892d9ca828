using Gantry.Manager.Operations;
using Gantry.Model.Api;

namespace Gantry.Manager.Transport;

/// <summary>
/// The problems that the control API returns, each with its stable code. docs/problem-codes.md lists them; a test
/// compares the two.
/// </summary>
internal static class ApiProblemFactory
{
    /// <param name="kind">A kind of object that is only found by its full name, for example <c>volume</c>.</param>
    public static ApiProblemException CreateFullNameNotFound(string kind, string name) =>
        NotFound($"No {kind} '{name}' found. List them with their full names: GET /v1/{kind}s.");

    public static ApiProblemException InvalidRequest(string detail) => Of(400, "Bad request", "invalid_request", detail);

    public static ApiProblemException Unauthorized(string detail) => Of(401, "Not authenticated", "unauthorized", detail);

    public static ApiProblemException LoginFailed(string detail) => Of(401, "Login failed", "registry_login_failed", detail);

    public static ApiProblemException WrongPassword(string detail) => Of(401, "Login failed", "login_failed", detail);

    public static ApiProblemException Forbidden(string detail) => Of(403, "Not allowed", "forbidden", detail);

    /// <param name="refusal">What a check of <see cref="Caller"/> returned.</param>
    /// <exception cref="ApiProblemException">It is not null.</exception>
    public static void ThrowIf(StackChangeOutcome.Forbidden? refusal)
    {
        if (refusal is not null)
            throw Forbidden(refusal.Reason);
    }

    public static ApiProblemException NotFound(string detail) => Of(404, "Not found", "not_found", detail);

    public static ApiProblemException MethodNotAllowed(string detail) => Of(405, "Method not allowed", "invalid_request", detail);

    public static ApiProblemException Conflict(string detail) => Of(409, "Conflict", "conflict", detail);

    public static ApiProblemException Ambiguous(string detail) => Of(409, "Ambiguous name", "ambiguous_name", detail);

    public static ApiProblemException RevisionGone(string detail) => Of(410, "Revision gone", "revision_gone", detail);

    public static ApiProblemException LogsGone(string detail) => Of(410, "Logs gone", "logs_gone", detail);

    public static ApiProblemException PreconditionFailed(string detail) => Of(412, "Changed in the meantime", "precondition_failed", detail);

    public static ApiProblemException TooLarge(string detail) => Of(413, "Too large", "too_large", detail);

    public static ApiProblemException Misdirected(string detail) => Of(421, "Unknown host name", "unknown_host", detail);

    public static ApiProblemException UnsupportedMediaType() => Of(415, "Unsupported media type", "invalid_request", "Send application/json.");

    public static ApiProblemException Refused(string detail) => Of(422, "Refused", "refused", detail);

    public static ApiProblemException Refused(IReadOnlyList<string> problems) => new(new ApiProblem(
        "Refused", 422, $"Rejected for {problems.Count} reasons. Nothing was changed.", "refused", problems));

    public static ApiProblemException InvalidCompose(IReadOnlyList<string> problems) => new(new ApiProblem(
        "Invalid compose file", 422, "The compose files have errors. Nothing was changed.", "invalid_compose", problems));

    public static ApiProblemException TooManyRequests(string detail) => Of(429, "Too many requests", "too_many_requests", detail);

    public static ApiProblemException Internal() => Of(
        500, "Internal error", "internal", "The server failed to process this request; see its log for the reason. The change may or may not have been made: check before you retry.");

    public static ApiProblemException WorkerUnreachable(string detail) => Of(503, "Worker unreachable", "worker_unreachable", detail);

    public static ApiProblemException SecretsLocked(string detail) => Of(503, "Secrets locked", "secrets_locked", detail);

    public static ApiProblemException StoreUnavailable(string detail) => Of(503, "Store unavailable", "store_unavailable", detail);

    public static ApiProblemException StoreFull(string detail) => Of(507, "Store full", "store_full", detail);

    public static ApiProblemException Of(int status, string title, string code, string detail) =>
        new(new ApiProblem(title, status, detail, code));
}
