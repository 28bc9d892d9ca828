using Gantry.Manager.Changes;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Lets another feature store what a stack declares for it, in the transaction of the deploy.</summary>
internal interface IStackDeployHook
{
    /// <summary>Runs at every deploy, also at a dry run and at one that changes nothing. It must only change the transaction.</summary>
    /// <exception cref="Transport.ApiProblemException">The deploy is refused.</exception>
    void Apply(ChangeContext change, StackSpec stack, AccessLevel access);
}
