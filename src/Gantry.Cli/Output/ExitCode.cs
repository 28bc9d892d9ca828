namespace Gantry.Cli.Output;

/// <summary>The command line's exit codes. Documented in docs/exit-codes.md; a test compares both.</summary>
internal static class ExitCode
{
    public const int Ok = 0;
    public const int Error = 1;
    public const int Usage = 2;

    /// <summary>The plan contains changes. Returned only with <c>--detailed-exitcode</c>.</summary>
    public const int PlanHasChanges = 3;

    public const int DeploymentFailed = 4;

    /// <summary>The timeout has passed; the deployment continues.</summary>
    public const int TimedOut = 5;

    /// <summary>The timeout has passed, and a task still fits on no node.</summary>
    public const int PlacementBlocked = 6;

    public const int Validation = 7;
    public const int Conflict = 8;
    public const int NotFound = 9;
    public const int Unauthorised = 10;
    public const int Unreachable = 11;

    /// <summary>Only a part of the request succeeded.</summary>
    public const int Partial = 12;

    /// <summary>
    /// A server cannot use its data: damaged, written by a newer version, or in use by another server.
    /// </summary>
    public const int StoreRefused = 13;

    // 125 to 127 as in docker, for exec.
    public const int ExecFailed = 125;
    public const int ExecCannotInvoke = 126;
    public const int ExecNotFound = 127;

    public const int Interrupted = 130;
}
