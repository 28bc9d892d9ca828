namespace Gantry.Model.Api;

/// <summary>
/// Control message of an exec stream. From the client: start, resize, or end of stdin. From the server: the exit code,
/// or why there is none.
/// </summary>
public sealed record ExecControlMessage(
    ExecRequest? Start = null,
    int? Rows = null,
    int? Columns = null,
    bool StdinEnded = false,
    int? ExitCode = null,
    string? Error = null
);
