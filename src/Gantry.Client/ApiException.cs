using System.Net;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;

namespace Gantry.Client;

/// <summary>A request to the control API failed.</summary>
/// <param name="status">The HTTP status, or 0 if there was no response.</param>
public sealed class ApiException(
    HttpStatusCode status,
    string message,
    IReadOnlyList<string> problems,
    Exception? cause = null
) : Exception(message, cause)
{
    public HttpStatusCode Status => status;

    /// <summary>
    /// The individual problems, if there are several. Problems in compose files include their position.
    /// </summary>
    public IReadOnlyList<string> Problems => problems;

    /// <summary>The stable problem code; null if the response had none.</summary>
    public string? Code { get; init; }

    /// <inheritdoc cref="ApiProblem.Dangers"/>
    public IReadOnlyList<Danger> Dangers { get; init; } = [];

    /// <inheritdoc cref="ApiProblem.FileConflicts"/>
    public IReadOnlyList<FileConflict> FileConflicts { get; init; } = [];

    /// <inheritdoc cref="ApiProblem.NextStep"/>
    public NextStep? NextStep { get; init; }

    /// <inheritdoc cref="ApiProblem.MissingFiles"/>
    public IReadOnlyList<string> MissingFiles { get; init; } = [];

    /// <inheritdoc cref="ApiProblem.MissingSecrets"/>
    public IReadOnlyList<string> MissingSecrets { get; init; } = [];

    /// <summary>The message without the <see cref="NextStep"/>.</summary>
    public string Reason { get; init; } = message;

    public bool IsUnanswered => status == 0;

    public bool NeedsLogin => status == HttpStatusCode.Unauthorized;
}
