namespace Gantry.Model.Services;

/// <summary>
/// The field of an allow rule, <c>FIELD=VALUE</c>. Rules are stored, so the names must stay the same in later versions.
/// </summary>
public sealed class PrivilegeField
{
    // Must be initialized before the fields below, which add their names to it.
    private static readonly List<string> DeclaredNames = [];

    public static readonly PrivilegeField Annotations = new("annotations");
    public static readonly PrivilegeField CapAdd = new("cap_add");
    public static readonly PrivilegeField Cgroup = new("cgroup");
    public static readonly PrivilegeField CgroupParent = new("cgroup_parent");
    public static readonly PrivilegeField DeviceCgroupRules = new("device_cgroup_rules");
    public static readonly PrivilegeField Devices = new("devices");
    public static readonly PrivilegeField DevicesDriver = new("devices.driver");
    public static readonly PrivilegeField ExternalCertificates = new("external.certificates");
    public static readonly PrivilegeField ExternalConfigs = new("external.configs");
    public static readonly PrivilegeField ExternalImages = new("external.images");
    public static readonly PrivilegeField ExternalNetworks = new("external.networks");
    public static readonly PrivilegeField ExternalSecrets = new("external.secrets");
    public static readonly PrivilegeField ExternalVolumes = new("external.volumes");
    public static readonly PrivilegeField GitHost = new("git.host");
    public static readonly PrivilegeField GitRepository = new("git.repository");
    public static readonly PrivilegeField ImageName = new("image.name");
    public static readonly PrivilegeField ImageRegistry = new("image.registry");
    public static readonly PrivilegeField IngressHost = new("ingress.host");
    public static readonly PrivilegeField Ipc = new("ipc");
    public static readonly PrivilegeField LoggingDriver = new("logging.driver");
    public static readonly PrivilegeField NetworkMode = new("network_mode");
    public static readonly PrivilegeField NetworksDriver = new("networks.driver");
    public static readonly PrivilegeField NetworksExisting = new("networks.existing");
    public static readonly PrivilegeField NetworksSubnet = new("networks.subnet");
    public static readonly PrivilegeField Pid = new("pid");
    public static readonly PrivilegeField PostStartPrivileged = new("post_start.privileged");
    public static readonly PrivilegeField PreStartPrivileged = new("pre_start.privileged");
    public static readonly PrivilegeField PreStopPrivileged = new("pre_stop.privileged");
    public static readonly PrivilegeField Privileged = new("privileged");
    public static readonly PrivilegeField Runtime = new("runtime");
    public static readonly PrivilegeField SecretsDriver = new("secrets.driver");
    public static readonly PrivilegeField SecurityOpt = new("security_opt");
    public static readonly PrivilegeField Sysctls = new("sysctls");
    public static readonly PrivilegeField User = new("user");
    public static readonly PrivilegeField UsernsMode = new("userns_mode");
    public static readonly PrivilegeField Uts = new("uts");
    public static readonly PrivilegeField Volumes = new("volumes");
    public static readonly PrivilegeField VolumesDriver = new("volumes.driver");
    public static readonly PrivilegeField VolumesExisting = new("volumes.existing");

    private readonly string _name;

    private PrivilegeField(string name)
    {
        _name = name;
        DeclaredNames.Add(name);
    }

    internal static IReadOnlyList<string> Names => DeclaredNames;

    public override string ToString() => _name;
}
