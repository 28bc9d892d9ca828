using Gantry.Model.Ids;

namespace Gantry.Cli.Remote;

/// <summary>Facts about a remote machine, as reported by inspect.sh.</summary>
/// <param name="Architecture">The kernel's name for the architecture, such as <c>x86_64</c>.</param>
/// <param name="System">The name in the machine's os-release file.</param>
/// <param name="Root"><c>yes</c>, <c>sudo</c> or <c>no</c>.</param>
/// <param name="Installer">apt-get, dnf or apk; empty if it has none of them.</param>
/// <param name="EngineVersion">Version of the running engine; empty if none responds.</param>
/// <param name="BinaryHash">SHA-256 of the installed gantry; empty if none is installed.</param>
/// <param name="Node">The node that this machine already is in some cluster; null if none.</param>
internal sealed record RemoteMachine(
    string Os,
    string Architecture,
    string System,
    string Root,
    string Installer,
    bool HasSystemd,
    bool HasTools,
    string EngineVersion,
    string BinaryHash,
    bool HasServer,
    NodeId? Node
)
{
    public bool ThroughSudo => Root == "sudo";

    public bool IsReadyForTasks => EngineVersion.Length > 0 && HasTools;

    /// <summary>Whether it has git, ssh and SQLite.</summary>
    public bool HasManagerTools { get; init; }

    /// <summary>Whether root has a context file, as on the machine that has founded a cluster.</summary>
    public bool HasContext { get; init; }

    public bool HasSnapDocker { get; init; }

    public bool HasActiveUfw { get; init; }

    /// <summary>The address of its own at which the SSH connection has arrived; empty if unknown.</summary>
    public string Address { get; init; } = "";

    /// <summary>The names of the programs in Gantry's folders, such as <c>etcd</c>.</summary>
    public IReadOnlyList<string> Programs { get; init; } = [];

    public static RemoteMachine Parse(string text)
    {
        // The user's shell may print greetings in between.
        var found = text.Split('\n')
            .Select(l => l.Trim().Split('=', 2))
            .Where(w => w.Length == 2)
            .GroupBy(w => w[0])
            .ToDictionary(g => g.Key, g => g.Last()[1]);
        return new RemoteMachine(
            GetValue("os"),
            GetValue("arch"),
            GetValue("system"),
            GetValue("root"),
            GetValue("installer"),
            GetValue("systemd") == "yes",
            GetValue("tools") == "yes",
            GetValue("engine"),
            GetValue("gantry"),
            GetValue("server") == "yes",
            GetValue("node") is { Length: > 0 } node ? NodeId.Parse(node) : null
        )
        {
            HasManagerTools = GetValue("manager_tools") == "yes",
            HasContext = GetValue("context") == "yes",
            HasSnapDocker = GetValue("snap") == "yes",
            HasActiveUfw = GetValue("ufw") == "yes",
            Address = GetValue("address"),
            Programs = GetValue("programs").Split(' ', StringSplitOptions.RemoveEmptyEntries),
        };

        string GetValue(string key) => found.GetValueOrDefault(key, "");
    }
}
