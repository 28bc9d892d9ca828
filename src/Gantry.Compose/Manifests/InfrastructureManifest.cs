using Gantry.Model.Provisioning;

namespace Gantry.Compose.Manifests;

/// <summary>The nodes, resources and stacks that one file describes.</summary>
/// <param name="Entries">Each comes after all that it depends on.</param>
public sealed record InfrastructureManifest(string Name, IReadOnlyList<ManifestEntry> Entries);

/// <summary>One thing in a manifest. A closed set.</summary>
public abstract record ManifestEntry
{
    private ManifestEntry(string name) => Name = name;

    public string Name { get; }

    /// <summary>Its name in <c>depends_on</c> and in plans, for example <c>volume/media</c>.</summary>
    public abstract string Subject { get; }

    /// <summary>The subjects that it needs.</summary>
    public IReadOnlyList<string> DependsOn { get; init; } = [];

    public sealed record Node(string Name) : ManifestEntry(Name)
    {
        public override string Subject => $"node/{Name}";

        /// <summary><c>[USER@]HOST[:PORT]</c>. Null: the node must be in the cluster already.</summary>
        public string? Ssh { get; init; }

        public string? HostKey { get; init; }

        /// <summary>Relative to the manifest.</summary>
        public string? Identity { get; init; }

        public IReadOnlyList<string> SshOptions { get; init; } = [];

        public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();
    }

    public sealed record Resource(string Name, ResourceKind Kind, ResourceSpec Spec) : ManifestEntry(Name)
    {
        public override string Subject => ResourceKindNames.Get(Kind).GetSubject(Name);
    }

    /// <summary>Its paths are relative to the manifest.</summary>
    public sealed record Stack(string Name) : ManifestEntry(Name)
    {
        public override string Subject => $"stack/{Name}";

        public IReadOnlyList<string> Files { get; init; } = [];

        public IReadOnlyList<string> EnvFiles { get; init; } = [];

        public IReadOnlyList<string> Profiles { get; init; } = [];
    }
}
