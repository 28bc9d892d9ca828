using System.Net;

namespace Gantry.Worker.Docker;

/// <summary>
/// A call to the engine failed. The message contains the operation, the object, the engine's reason and a fix.
/// </summary>
internal sealed class EngineException : Exception
{
    /// <summary>Go's texts for the errors of a machine that is full or broken.</summary>
    private static readonly string[] NodeErrors =
    [
        "no space left on device",
        "disk quota exceeded",
        "read-only file system",
        "input/output error",
        "structure needs cleaning",
        "too many open files",
    ];

    private EngineException(
        EngineFailureReason failure,
        HttpStatusCode? status,
        EngineCallDescription call,
        string reason,
        string message,
        Exception? cause
    )
        : base(message, cause)
    {
        Failure = failure;
        Status = status;
        Call = call;
        Reason = reason;
    }

    public EngineFailureReason Failure { get; }

    /// <summary>
    /// The engine's status code; null unless <see cref="EngineFailureReason.Refused"/>, and also null if the error came
    /// within a stream that had started successfully (a pull).
    /// </summary>
    public HttpStatusCode? Status { get; }

    public EngineCallDescription Call { get; }

    /// <summary>Only the error text of the engine or the operating system.</summary>
    public string Reason { get; }

    public bool IsNotFound => Status == HttpStatusCode.NotFound;

    public bool IsConflict => Status == HttpStatusCode.Conflict;

    /// <summary>Whether the cause is on this node, so that the same request may succeed on another.</summary>
    public bool IsCausedByNode =>
        Failure is EngineFailureReason.PullStalled or EngineFailureReason.NodeFault
        || Array.Exists(NodeErrors, error => Reason.Contains(error, StringComparison.Ordinal));

    public static EngineException CreateRefused(HttpStatusCode? status, EngineCallDescription call, string reason) =>
        new(
            // An engine that shuts down still answers on open connections after it has closed its stores.
            reason.Contains("database not open", StringComparison.Ordinal)
                ? EngineFailureReason.Unreachable
                : EngineFailureReason.Refused,
            status,
            call,
            reason,
            $"Docker could not {Describe(call)}: {reason.TrimEnd('.', ' ', '\n')}"
                + (status is { } code ? $" ({(int)code})." : "."),
            cause: null
        );

    public static EngineException CreateUnreachable(
        EngineCallDescription call,
        EngineAddress engine,
        string reason,
        Exception? cause
    ) =>
        new(
            EngineFailureReason.Unreachable,
            status: null,
            call,
            reason,
            $"Cannot connect to Docker at {engine} to {Describe(call)}: {reason.TrimEnd('.', ' ')}. "
                + "Check that Docker is running (systemctl status docker) and that this user has permission to open the socket.",
            cause
        );

    public static EngineException CreateTimeout(EngineCallDescription call, EngineAddress engine, TimeSpan timeout) =>
        new(
            EngineFailureReason.DeadlinePassed,
            status: null,
            call,
            "timed out",
            $"Docker at {engine} did not respond within {timeout.TotalSeconds:0.###} s to a request to {Describe(call)}. "
                + "It may be hanging or overloaded: check its log (journalctl -u docker).",
            cause: null
        );

    /// <param name="registry">The registry's host.</param>
    /// <param name="stalled">The deadline that the pull exceeded.</param>
    public static EngineException CreatePullStalled(string image, string registry, EngineException stalled) =>
        new(
            EngineFailureReason.PullStalled,
            status: null,
            stalled.Call,
            "stalled",
            $"The pull of image '{image}' stalled and was cancelled. Check that {registry} is reachable from this node.",
            stalled
        );

    /// <summary>Returns this error as a <see cref="EngineFailureReason.NodeFault"/>.</summary>
    public EngineException ToNodeFault() =>
        new(EngineFailureReason.NodeFault, status: null, Call, Reason, $"{Message} Restart Docker on this node.", this);

    public static EngineException CreateUnsupported(EngineCallDescription call, string reason) =>
        new(
            EngineFailureReason.Unsupported,
            status: null,
            call,
            reason,
            $"Docker cannot {Describe(call)}: {reason}.",
            cause: null
        );

    private static string Describe(EngineCallDescription call) =>
        call.Target is null ? call.Operation : $"{call.Operation} '{call.Target}'";
}
