namespace Gantry.Model.Api;

/// <summary>The unix socket of a node's local API.</summary>
public static class WorkerSocket
{
    /// <summary>Returns the socket of a node's local API, which lies beside that of its manager.</summary>
    public static string GetPath(string controlSocket) =>
        Path.Combine(Path.GetDirectoryName(controlSocket) ?? "", "worker.sock");
}
