using System.Collections.ObjectModel;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Registries;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>A deploy whose files are parsed and encrypted, ready to be committed.</summary>
/// <param name="Bundle">The bundle, compressed and then encrypted because variables may hold secrets.</param>
/// <param name="Logins">Logins of the registries that the client knows, encrypted.</param>
/// <param name="Message">The user's message for the deployment; null when there is none.</param>
internal sealed record PreparedStackDeployment(
    StackSpec Stack,
    byte[] Bundle,
    IReadOnlyList<StoredRegistryLogin> Logins,
    bool Prune,
    StackEtagPrecondition Condition,
    string? Message = null
)
{
    /// <summary>The kind of change.</summary>
    public DeployCause Cause { get; init; } = new DeployCause.Upload();

    /// <summary>Null unless the images come from another stack.</summary>
    public ImagePromotion? Promotion { get; init; }

    /// <summary>Null if the files replace the services.</summary>
    public StackAmendment? Amendment { get; init; }

    /// <summary>Whether the cluster has the only copy of new files or variables. They are then stored even if they change no service.</summary>
    public bool HasNewFiles { get; init; }

    public ImageTagResolutionMode ResolveImage { get; init; }

    public StackOrigin Origin { get; init; }

    /// <inheritdoc cref="DeployRequest.Labels"/>
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <summary>Refuse the deploy if there are warnings.</summary>
    public bool IsStrict { get; init; }

    /// <summary>The warnings about its files and images.</summary>
    public IReadOnlyList<WarningGroup> Warnings { get; init; } = [];

    /// <summary>Reported like warnings, but never a reason to refuse.</summary>
    public IReadOnlyList<WarningGroup> Notes { get; init; } = [];

    /// <summary>The paths that the request declares configuration or data.</summary>
    public IReadOnlyList<FileAnswer> FileAnswers { get; init; } = [];

    /// <summary>The dangers of its relative mounts.</summary>
    public IReadOnlyList<SuspectedDanger> Dangers { get; init; } = [];

    /// <summary>The caller's access level in the stack. The default grants nothing that needs a role.</summary>
    public AccessLevel Access { get; init; }

    /// <summary>Who deploys it. The default may use no privilege.</summary>
    public Caller Caller { get; init; } = new("", default(AccessLevel));

    /// <summary>Whether the role of the caller is limited to this stack.</summary>
    public bool IsScoped { get; init; }

    /// <summary>Ids of the images that the client built, by service.</summary>
    public IReadOnlyDictionary<string, string> BuiltImages { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <inheritdoc cref="DeployRequest.BuildInputs"/>
    public IReadOnlyDictionary<string, string> BuildInputs { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <inheritdoc cref="DeployRequest.UsesIgnoredOverride"/>
    public bool? UsesIgnoredOverride { get; init; }

    /// <inheritdoc cref="ParsedDeploy.VariablesVersion"/>
    public int VariablesVersion { get; init; }

    /// <summary>The values of the stack's secrets and configs.</summary>
    public IReadOnlyList<EncryptedSecretValue> Secrets { get; init; } = [];

    /// <inheritdoc cref="Bundle.LocalImages"/>
    public IReadOnlyDictionary<string, string> LocalImages { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>The results of the registry lookups; empty if none were needed.</summary>
    public ImageLookupResults Images { get; init; } = ImageLookupResults.None;

    /// <summary>The project files that the request has brought, which a majority of the managers has.</summary>
    public IReadOnlyList<StoredProjectTree> Trees { get; init; } = [];

    /// <summary>Whether it replaces files that have <see cref="Model.Stacks.Bundle.Edits"/>. It is then stored even if it changes no service.</summary>
    public bool EndsEdits { get; init; }

    /// <inheritdoc cref="StackRevision.IsPartial"/>
    public bool IsPartial { get; init; }

    /// <summary>The services that the deploy leaves as they are. Known only in its transaction.</summary>
    public IReadOnlyList<string> KeptServices { get; init; } = [];

    /// <inheritdoc cref="DeployRequest.Run"/>
    public OneOffCommandRequest? Run { get; init; }

    /// <inheritdoc cref="StackRevision.IsRetentionApproved"/>
    public bool ApprovesRetention(Snapshot state) =>
        Access >= AccessLevel.Operate && !IsScoped && state.FindByName<GitSource>(Stack.Name) is null;
}
