using System.Diagnostics.CodeAnalysis;
using Gantry.Manager.Changes;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>What a step of a deploy passes to the next one, or why the deploy is refused.</summary>
internal readonly record struct DeployStepResult<T>(T? Value, StackChangeOutcome? Refusal)
    where T : class
{
    [MemberNotNullWhen(true, nameof(Refusal))]
    [MemberNotNullWhen(false, nameof(Value))]
    public bool IsRefused => Refusal is not null;

    public static implicit operator DeployStepResult<T>(T value) => new(value, null);

    public static implicit operator DeployStepResult<T>(StackChangeOutcome refusal) => new(null, refusal);
}
