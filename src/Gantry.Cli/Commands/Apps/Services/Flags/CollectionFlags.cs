using System.Text.Json.Nodes;
using Gantry.Compose;

namespace Gantry.Cli.Commands.Apps.Services.Flags;

/// <summary>The options for lists and maps: <c>--label</c> at creation, <c>--label-add</c> and <c>--label-rm</c> later.</summary>
internal static class CollectionFlags
{
    public const string NoSuchEntry = "the service has no such entry. See 'gantry stack config --deployed'.";

    private const string Preferences = "deploy.placement.preferences";
    private const string GenericResources = "deploy.resources.reservations.generic_resources";

    /// <param name="isSharedVolume">Whether another stack has a volume of this name.</param>
    public static IEnumerable<ServiceFlag> ListForCreate(Func<string, bool> isSharedVolume) =>
        ListAll(isSharedVolume)
            .Select(c => new ServiceFlag(c.Name, c.HelpName, $"Add {c.Noun}", c.Add) { Alias = c.Alias });

    /// <summary>Removals come first, so that one command can replace an entry.</summary>
    /// <inheritdoc cref="ListForCreate"/>
    public static IEnumerable<ServiceFlag> ListForUpdate(Func<string, bool> isSharedVolume) =>
        ListAll(isSharedVolume).SelectMany(c => (ServiceFlag[])[CreateRemoveFlag(c), CreateAddFlag(c)]);

    private static ServiceFlag CreateAddFlag(Collection collection) =>
        new($"{collection.Name}-add", collection.HelpName, $"Add or replace {collection.Noun}", collection.Add);

    private static ServiceFlag CreateRemoveFlag(Collection collection) =>
        new($"{collection.Name}-rm", collection.KeyName, $"Remove {collection.Noun.Split(", ")[0]}", (file, text) =>
        {
            if (!collection.Remove(file, text))
                throw new FormatException(NoSuchEntry);
        });

    private static Collection[] ListAll(Func<string, bool> isSharedVolume) =>
        [
            CreateFiles("--config", "configs", "a config"),
            CreateList(
                "--constraint",
                "EXPRESSION",
                "deploy.placement.constraints",
                "a placement constraint, such as node.role==worker"
            ),
            CreateMap("--container-label", "labels", "a label of the containers"),
            CreateList("--dns", "ADDRESS", "dns", "a DNS server"),
            CreateList("--dns-option", "OPTION", "dns_opt", "a DNS option"),
            CreateList("--dns-search", "DOMAIN", "dns_search", "a DNS search domain"),
            new(
                "--generic-resource",
                "KIND=COUNT",
                "KIND",
                "a reservation of a generic resource",
                AddResource,
                RemoveResource
            ),
            CreateList("--group", "GROUP", "group_add", "a supplementary group"),
            new("--host", "HOST:IP", "HOST", "a line in /etc/hosts", AddHost, RemoveHost),
            CreateMap("--label", "deploy.labels", "a label of the service") with
            {
                Alias = "-l",
            },
            new(
                "--mount",
                "FIELDS",
                "TARGET",
                "a mount, such as type=volume,source=data,target=/data",
                (file, text) => MountFlags.AddMount(file, text, isSharedVolume),
                MountFlags.RemoveMount
            ),
            new(
                "--network",
                "NETWORK",
                "NETWORK",
                "a network, by name or as name=NETWORK,alias=ALIAS",
                NetworkFlags.AddNetwork,
                NetworkFlags.RemoveNetwork
            ),
            new(
                "--placement-pref",
                "spread=LABEL",
                "spread=LABEL",
                "a node label to spread the tasks over",
                AddPreference,
                RemovePreference
            ),
            new(
                "--publish",
                "PORT",
                "TARGET",
                "a published port, such as 8080:80 or published=8080,target=80,mode=host",
                NetworkFlags.AddPort,
                NetworkFlags.RemovePort
            )
            {
                Alias = "-p",
            },
            CreateFiles("--secret", "secrets", "a secret"),
            CreateMap("--sysctl", "sysctls", "a kernel setting"),
            new("--ulimit", "NAME=SOFT[:HARD]", "NAME", "a ulimit", AddUlimit, (file, text) =>
                file.GetMap("ulimits").Remove(GetKey(text))
            ),
        ];

    private static Collection CreateMap(string name, string path, string noun) =>
        new(
            name,
            "KEY=VALUE",
            "KEY",
            noun,
            (file, text) =>
                file.GetMap(path)[GetKey(text)] = SingleServiceFile.Quote(
                    text.Split('=', 2).ElementAtOrDefault(1) ?? ""
                ),
            (file, text) => file.GetMap(path).Remove(GetKey(text))
        );

    private static Collection CreateList(string name, string helpName, string path, string noun)
    {
        return new Collection(name, helpName, helpName, noun, Add, Remove);

        void Add(SingleServiceFile file, string text)
        {
            if (!file.GetList(path).Any(item => IsSame(item, text)))
                file.GetList(path).Add(SingleServiceFile.Quote(text));
        }

        bool Remove(SingleServiceFile file, string text) =>
            file.GetList(path).RemoveAll(item => IsSame(item, text)) > 0;

        static bool IsSame(JsonNode? item, string text) =>
            $"{item}".Where(c => c != ' ').SequenceEqual(text.Where(c => c != ' '));
    }

    private static Collection CreateFiles(string name, string section, string noun) =>
        new(
            name,
            "NAME",
            "NAME",
            $"{noun}, by name or as source=NAME,target=PATH,uid=N,gid=N,mode=0400",
            (file, text) => MountFlags.AddFile(file, section, text),
            (file, text) => MountFlags.RemoveFile(file, section, text)
        );

    private static string GetKey(string pair) => pair.Split('=', 2)[0];

    private static void AddResource(SingleServiceFile file, string text)
    {
        var (kind, count) = FieldList.SplitPair(text);
        RemoveResource(file, kind);
        var resource = new JsonObject
        {
            ["kind"] = SingleServiceFile.Quote(kind),
            ["value"] = SingleServiceFile.Quote(count),
        };
        file.GetList(GenericResources).Add((JsonNode)new JsonObject { ["discrete_resource_spec"] = resource });
    }

    private static bool RemoveResource(SingleServiceFile file, string kind) =>
        file.GetList(GenericResources).RemoveAll(r => $"{r?["discrete_resource_spec"]?["kind"]}" == GetKey(kind)) > 0;

    private static void AddHost(SingleServiceFile file, string text)
    {
        RemoveHost(file, text);
        file.GetList("extra_hosts").Add(SingleServiceFile.Quote(ToHostEntry(text)));
    }

    private static bool RemoveHost(SingleServiceFile file, string text) =>
        file.GetList("extra_hosts").RemoveAll(entry => $"{entry}" == ToHostEntry(text) || GetKey($"{entry}") == text)
        > 0;

    private static string ToHostEntry(string text) => string.Join('=', text.Split([':', '='], 2));

    private static void AddPreference(SingleServiceFile file, string text)
    {
        RemovePreference(file, text);
        file.GetList(Preferences)
            .Add((JsonNode)new JsonObject { ["spread"] = SingleServiceFile.Quote(GetSpreadLabel(text)) });
    }

    private static bool RemovePreference(SingleServiceFile file, string text) =>
        file.GetList(Preferences).RemoveAll(preference => $"{preference?["spread"]}" == GetSpreadLabel(text)) > 0;

    private static string GetSpreadLabel(string text) =>
        FieldList.SplitPair(text) is ("spread", var label)
            ? label
            : throw new FormatException("expected spread=LABEL.");

    private static void AddUlimit(SingleServiceFile file, string text)
    {
        var (name, value) = FieldList.SplitPair(text);
        var limits = value.Split(':', 2);
        file.GetMap("ulimits")[name] = new JsonObject
        {
            ["soft"] = SingleServiceFile.Quote(limits[0]),
            ["hard"] = SingleServiceFile.Quote(limits[^1]),
        };
    }

    /// <param name="KeyName">The placeholder for the value that names an entry to remove.</param>
    /// <param name="Noun">Follows "Add". Anything after a comma explains the syntax.</param>
    /// <param name="Remove">Returns whether the service had the entry.</param>
    private sealed record Collection(
        string Name,
        string HelpName,
        string KeyName,
        string Noun,
        Action<SingleServiceFile, string> Add,
        Func<SingleServiceFile, string, bool> Remove
    )
    {
        public string? Alias { get; init; }
    }
}
