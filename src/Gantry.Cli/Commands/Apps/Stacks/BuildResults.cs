using System.Collections.ObjectModel;
using Gantry.Model.Api;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>See <see cref="Bundle.BuiltImages"/> and <see cref="DeployRequest.BuildInputs"/>.</summary>
internal sealed record BuildResults(
    IReadOnlyDictionary<string, string> Images,
    IReadOnlyDictionary<string, string> Inputs
)
{
    public static readonly BuildResults None = new(
        ReadOnlyDictionary<string, string>.Empty,
        ReadOnlyDictionary<string, string>.Empty
    );
}
