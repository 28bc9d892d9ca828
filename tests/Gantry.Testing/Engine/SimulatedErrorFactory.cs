using System.Net;
using Gantry.Worker.Docker;

namespace Gantry.Testing.Engine;

/// <summary>Errors with the wording and codes of engine 20.10, which the contract tests compare.</summary>
internal static class SimulatedErrorFactory
{
    public static EngineException NotFound(EngineCallDescription call, string description) =>
        EngineException.CreateRefused(HttpStatusCode.NotFound, call, description);

    public static EngineException NoSuchContainer(EngineCallDescription call, string container) =>
        NotFound(call, $"No such container: {container}");

    public static EngineException Conflict(EngineCallDescription call, string description) =>
        EngineException.CreateRefused(HttpStatusCode.Conflict, call, description);

    public static EngineException Forbidden(EngineCallDescription call, string description) =>
        EngineException.CreateRefused(HttpStatusCode.Forbidden, call, description);

    public static EngineException BadRequest(EngineCallDescription call, string description) =>
        EngineException.CreateRefused(HttpStatusCode.BadRequest, call, description);

    public static EngineException ServerError(EngineCallDescription call, string description) =>
        EngineException.CreateRefused(HttpStatusCode.InternalServerError, call, description);
}
