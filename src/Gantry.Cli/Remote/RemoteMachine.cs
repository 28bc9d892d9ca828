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
    private const string SettingPrefix = "setting.";

    public bool ThroughSudo => Root == "sudo";

    public bool IsReadyForTasks => EngineVersion.Length > 0 && HasTools;

    /// <summary>Whether it is neither a server nor a worker of any cluster.</summary>
    public bool IsNew => Node is null && !HasServer;

    /// <summary>Whether it has founded a cluster, or has begun to.</summary>
    public bool IsFounder => HasServer && (HasContext || Node is null);

    /// <summary>Whether it has git, ssh and SQLite.</summary>
    public bool HasManagerTools { get; init; }

    /// <summary>Whether root has a context file, which the first start of a cluster writes.</summary>
    public bool HasContext { get; init; }

    public bool HasSnapDocker { get; init; }

    /// <summary>What filters its incoming connections: <c>ufw</c>, <c>firewalld</c> or <c>iptables</c>; empty if none does.</summary>
    public string Firewall { get; init; } = "";

    /// <summary>The address of its own at which the SSH connection has arrived; empty if unknown.</summary>
    public string Address { get; init; } = "";

    /// <summary>The names of the programs in Gantry's folders, such as <c>etcd</c>.</summary>
    public IReadOnlyList<string> Programs { get; init; } = [];

    /// <summary>The settings of its configuration file that name a port, such as <c>api-listen</c>.</summary>
    public IReadOnlyDictionary<string, string> PortSettings { get; init; } = new Dictionary<string, string>();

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
            Firewall = GetValue("firewall"),
            Address = GetValue("address"),
            Programs = GetValue("programs").Split(' ', StringSplitOptions.RemoveEmptyEntries),
            PortSettings = found
                .Where(fact => fact.Key.StartsWith(SettingPrefix, StringComparison.Ordinal) && fact.Value.Length > 0)
                .ToDictionary(fact => fact.Key[SettingPrefix.Length..], fact => fact.Value),
        };

        string GetValue(string key) => found.GetValueOrDefault(key, "");
    }
}
