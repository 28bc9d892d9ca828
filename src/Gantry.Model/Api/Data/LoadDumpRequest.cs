namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/backups/{backup}/load</c>.</summary>
/// <param name="Command">A line for the container's <c>sh</c> that reads the dump from its standard input.</param>
/// <param name="Service">The full name of the service that runs it. Null: the one that has made the dump.</param>
public sealed record LoadDumpRequest(string Command, string? Service = null);
