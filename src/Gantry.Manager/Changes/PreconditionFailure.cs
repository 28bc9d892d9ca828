namespace Gantry.Manager.Changes;

/// <summary>An object is not as the request expects it.</summary>
/// <param name="Message">For display.</param>
/// <param name="NamesCommand">See <see cref="Model.Api.ApiProblem.NamesCommand"/>.</param>
internal sealed record PreconditionFailure(string Message, bool NamesCommand = false);
