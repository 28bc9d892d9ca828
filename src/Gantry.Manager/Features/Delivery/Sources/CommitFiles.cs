using Gantry.Compose;
using Gantry.Compose.Projects;
using Gantry.Manager.Features.Delivery.Sources.Builds;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>The compose files of a commit, as one stack reads them.</summary>
/// <param name="Settings">Those that have chosen the files.</param>
/// <param name="StoredVariables">Those that the cluster keeps for that stack.</param>
internal sealed record CommitFiles(
    CommitCheckout Checkout,
    GitSettings Settings,
    GatheredComposeBundle Gathered,
    IReadOnlyDictionary<string, string> StoredVariables
)
{
    public BuildPlan Images { get; init; } = BuildPlan.None;

    /// <summary>Null if the files are invalid. The deploy then refuses them.</summary>
    public StackSpec? Stack => (Gathered.Reading as ComposeReadResult.ValidStack)?.Stack;

    public string Folder => Gathered.Bundle.ProjectDirectory!;

    /// <summary>Returns the checkout for the next step of the same deploy, which then need not parse and hash it again.</summary>
    public CommitCheckout ToCheckout() => Checkout with { IsRebuild = false, LastRead = this };

    public string GetRelativeFolder() => Path.GetRelativePath(Checkout.Root, Folder);

    /// <summary>Returns the bundle with the values of all variables, also the stored ones.</summary>
    public Bundle ResolveVariables() =>
        Gathered.Bundle with
        {
            Variables = BundleFileClassifier
                .ReadVariables(Gathered.Bundle with { StoredVariables = StoredVariables })
                .Values,
        };

    /// <summary>Lists the variables that only the <c>.env</c> of the commit supplies.</summary>
    public List<string> ListDotenvVariables() =>
        [.. Gathered.Bundle.Variables.Keys.Except([CommitInputHasher.CommitVariable, .. StoredVariables.Keys])];

    /// <summary>Lists the env files of the commit whose values the stored variables do not all replace.</summary>
    public IEnumerable<string> ListEnvFiles() =>
        ((Gathered.Reading as ComposeReadResult.ValidStack)?.EnvFiles ?? []).Union(
            ListDotenvVariables() is [] ? [] : [".env"]
        );

    /// <summary>Lists the variables that the files use without a default, and that have no value.</summary>
    public IEnumerable<string> ListUnsetVariables() =>
        ((Gathered.Reading as ComposeReadResult.ValidStack)?.BlankVariables ?? []).Except(
            ResolveVariables().Variables.Keys
        );

    /// <summary>Lists the services whose images are missing, each after its bases.</summary>
    public List<ServiceSpec> ListBuilds() =>
        BuildOrder.List(Stack?.Services ?? [], Images.Missing.Select(image => image.Service.Name));
}
