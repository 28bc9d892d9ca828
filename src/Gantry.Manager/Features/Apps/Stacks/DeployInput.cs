using Gantry.Manager.Features.Delivery.Images;
using Gantry.Model.Api;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>What every kind of change gives to a deploy. See decision 0098.</summary>
internal sealed record DeployInput(DeployRequest Request, DeployCause Cause);

/// <summary>Why a stack is deployed. A closed set: the constructor is private.</summary>
internal abstract record DeployCause
{
    private DeployCause() { }

    /// <summary>A client has sent the files.</summary>
    public sealed record Upload : DeployCause;

    /// <summary>The stack already runs outside Gantry. Its ports and routes stay as they are.</summary>
    public sealed record Import : DeployCause;

    /// <summary>A commit brings the files, and so has removed the variables that they lack.</summary>
    public sealed record Commit : DeployCause
    {
        /// <summary>The new images that a registry must have; null if the commit waits for no image.</summary>
        public IReadOnlyList<string>? AwaitedImages { get; init; }

        /// <summary>Null unless the registries have already been asked.</summary>
        public ImageLookupResults? Images { get; init; }

        /// <summary>The variables that it was built for, and whose new values it releases.</summary>
        public IReadOnlyList<string> Variables { get; init; } = [];

        /// <summary>The revision in which the same commit already runs; null if it does not.</summary>
        public int? RunsIn { get; init; }
    }

    /// <summary>A change that starts from the running services, and changes only what it names.</summary>
    /// <param name="Base">The running revision, whose files the request has.</param>
    public abstract record Amendment(StackRevision Base) : DeployCause;

    /// <summary>A form has changed some lines of the files.</summary>
    public sealed record Edit(StackRevision Base) : Amendment(Base);

    /// <summary>The services get the images that their tags stand for now.</summary>
    public sealed record Redeploy(StackRevision Base) : Amendment(Base);

    /// <summary>Stored variables are set or removed.</summary>
    public sealed record VariableChange(StackRevision Base, ChangeVariablesRequest Change) : Amendment(Base);
}
