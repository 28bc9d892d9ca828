using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>A deploy whose request is valid, and whose files are parsed.</summary>
/// <param name="Request">Completed with the stored files, if it keeps them.</param>
/// <param name="Compose">Its stack has the name of the request, and normalized image names.</param>
/// <param name="Base">The revision whose files have completed the request; null if it keeps none.</param>
/// <param name="VariablesVersion">The <see cref="StackEnvironment.Version"/> that the files were read with.</param>
internal sealed record ParsedDeploy(
    DeployRequest Request,
    ComposeReadOutcome.ParsedCompose Compose,
    StackRevision? Base,
    int VariablesVersion
)
{
    /// <summary>The parsed files of <see cref="Base"/>, as they are; null if there are none, or they are no longer valid.</summary>
    public ComposeReadOutcome.ParsedCompose? BaseCompose { get; init; }

    /// <summary>The dangers that follow from the request alone.</summary>
    public IReadOnlyList<SuspectedDanger> Dangers { get; init; } = [];

    /// <inheritdoc cref="EndpointDefaults.ListNewPorts"/>
    public IReadOnlyList<PublishedPort> NewPorts { get; init; } = [];

    /// <inheritdoc cref="PreparedStackDeployment.Notes"/>
    public IReadOnlyList<WarningGroup> Notes { get; init; } = [];

    /// <inheritdoc cref="PreparedStackDeployment.EndsEdits"/>
    public bool EndsEdits { get; init; }

    /// <inheritdoc cref="PreparedStackDeployment.Cause"/>
    public required DeployCause Cause { get; init; }

    /// <inheritdoc cref="PreparedStackDeployment.Promotion"/>
    public ImagePromotion? Promotion { get; init; }

    /// <inheritdoc cref="PreparedStackDeployment.Amendment"/>
    public StackAmendment? Amendment { get; init; }

    /// <inheritdoc cref="PreparedStackDeployment.HasNewFiles"/>
    public bool HasNewFiles { get; init; }
}
