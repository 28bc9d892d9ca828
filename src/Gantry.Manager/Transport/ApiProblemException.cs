using Gantry.Model.Api;

namespace Gantry.Manager.Transport;

/// <summary>
/// The request cannot be answered; carries the problem that the caller receives. Caught at the front of the pipeline.
/// </summary>
internal sealed class ApiProblemException(ApiProblem problem) : Exception(problem.Detail)
{
    public ApiProblem Problem => problem;

    public ApiProblemException WithNextStep(NextStep next) => new(problem.WithNextStep(next));
}
