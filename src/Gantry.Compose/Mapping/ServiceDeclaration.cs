using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Ingress;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// A service while its keys are being read. Values that depend on the rest of the file stay a <see cref="Value"/> until
/// everything is read.
/// </summary>
internal sealed class ServiceDeclaration(string name, YamlValue value, DeclaredStackResources scope)
{
    public string Name { get; } = name;

    /// <summary>The service's mapping.</summary>
    public YamlValue Value { get; } = value;

    public DeclaredStackResources Scope { get; } = scope;

    public long DiskBytes { get; set; }

    public ContainerSpec Container { get; set; } = new("");

    public ServiceMode Mode { get; set; } = ServiceMode.Replicated;

    /// <summary>The value of <c>deploy.replicas</c>.</summary>
    public ValueWithPosition<int>? Replicas { get; set; }

    /// <summary>Null if there is no <c>build</c>.</summary>
    public BuildSpec? Build { get; set; }

    /// <summary>The value of <c>deploy.endpoint_mode</c>.</summary>
    public EndpointMode? EndpointMode { get; set; }

    public UpdatePolicy? Update { get; set; }

    public UpdatePolicy? Rollback { get; set; }

    public RolloutPolicy? Release { get; set; }

    /// <summary>The value of <c>x-gantry.release.pre_deploy</c>; null if missing.</summary>
    public IReadOnlyList<string>? PreDeploy { get; set; }

    /// <summary>The value of <c>scale</c>.</summary>
    public ValueWithPosition<int>? Scale { get; set; }

    /// <summary>
    /// Another service waits for this one to complete, so it restarts only on failure by default: with Gantry's usual
    /// default it would run again forever. Compose restarts nothing by default.
    /// </summary>
    public bool IsAwaited { get; set; }

    /// <summary>The value of <c>restart</c>.</summary>
    public RestartPolicy? Restart { get; set; }

    /// <summary>The value of <c>deploy.restart_policy</c>, which takes precedence.</summary>
    public RestartPolicy? DeployRestart { get; set; }

    public Placement Placement { get; set; } = Placement.Anywhere;

    public IReadOnlyDictionary<string, string> DeployLabels { get; set; } = new Dictionary<string, string>();

    public List<PublishedPort> Ports { get; } = [];

    /// <summary>The routes from <c>x-gantry.ingress</c>, with a port of 0 where the file names none.</summary>
    public List<(IngressRoute Route, YamlValue At)> Ingress { get; } = [];

    public List<(Mount Mount, SourcePosition At)> Mounts { get; } = [];

    /// <summary>
    /// The mount from <c>use_api_socket</c>. A mount of the service at the same path takes precedence.
    /// </summary>
    public Mount? ApiSocket { get; set; }

    public List<(string Network, NetworkAttachment Attachment, SourcePosition At)>? Networks { get; set; }

    /// <summary>The network mode as written in the file; null if missing.</summary>
    public YamlValue? NetworkMode { get; set; }

    public NodeLossPolicy? NodeLoss { get; set; }

    /// <summary>The items of <c>x-gantry.shared_folders</c>.</summary>
    public List<YamlValue> SharedFolders { get; } = [];

    /// <summary>The items of <c>x-gantry.local_folders</c>.</summary>
    public List<YamlValue> LocalFolders { get; } = [];

    /// <summary>The value of <c>x-gantry.job</c>.</summary>
    public ComposeJobDeclaration? Job { get; set; }

    /// <summary>The value of <c>x-gantry.cron</c>.</summary>
    public CronPolicy? Cron { get; set; }

    public ValueWithPosition<AutoscalePolicy>? Autoscale { get; set; }

    public ValueWithPosition<VolumeBackupPolicy>? Backup { get; set; }

    public ValueWithPosition<StandbyPolicy>? Standby { get; set; }

    public ImageUpdatePolicy? ImageUpdate { get; set; }

    public ValueWithPosition<string>? ContainerName { get; set; }

    public List<GenericResource> GenericResources { get; } = [];

    /// <summary>The entries from <c>x-gantry.affinity</c> and <c>anti_affinity</c>, in file order.</summary>
    public List<AffinityDeclaration> Affinities { get; } = [];

    /// <summary>The value of <c>x-gantry.prefer</c>.</summary>
    public YamlValue? Preferences { get; set; }

    public List<(ServiceLink Link, SourcePosition At)> Links { get; } = [];

    /// <summary>Services with which this service shares <c>network_mode</c>, <c>ipc</c> or <c>pid</c>.</summary>
    public List<(string Service, SourcePosition At)> SharesWith { get; } = [];

    /// <summary>The value of <c>volumes_from</c>.</summary>
    public List<(string Service, bool ReadOnly, SourcePosition At)> VolumesFrom { get; } = [];

    public List<(Dependency Dependency, SourcePosition At)> DependsOn { get; } = [];

    public IReadOnlyList<string> Profiles { get; set; } = [];

    /// <summary>
    /// A null value is taken from the client's environment. The variable is omitted if the client has not set it.
    /// </summary>
    public SortedDictionary<string, string?> Environment { get; } = new(StringComparer.Ordinal);

    /// <summary>The value of <c>x-gantry.secret_env</c>.</summary>
    public List<SecretOrConfigMount> SecretVariables { get; } = [];

    /// <summary>The names of the secrets for the variables of encrypted env files, by variable.</summary>
    public Dictionary<string, string> FileSecrets { get; } = [];

    /// <summary>Lists all secrets that are variables. Those of env files give way to every other way to set one.</summary>
    public IEnumerable<SecretOrConfigMount> GetSecretVariables() =>
        SecretVariables.UnionBy(
            FileSecrets
                .Where(secret => !Environment.ContainsKey(secret.Key))
                .Select(secret => new SecretOrConfigMount(secret.Value, secret.Key) { IsVariable = true }),
            secret => secret.Target
        );

    public SortedDictionary<string, string> FileEnvironment { get; } = new(StringComparer.Ordinal);

    /// <summary>The labels from <c>label_file</c>; <c>labels</c> take precedence.</summary>
    public SortedDictionary<string, string> FileLabels { get; } = new(StringComparer.Ordinal);

    /// <summary>Limits written as service keys (<c>mem_limit</c>), to compare with <c>deploy.resources</c>.</summary>
    public ComputeResourceDeclaration ServiceResources { get; } = new();

    public ComputeResourceDeclaration DeployResources { get; } = new();

    public bool IsActive(IReadOnlyCollection<string> profiles) =>
        Profiles.Count == 0 || profiles.Contains("*") || Profiles.Any(profiles.Contains);
}
