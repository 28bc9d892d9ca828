namespace Gantry.Manager.Features.Delivery.Sources.Builds;

/// <summary>A build has failed, and would fail again. The lines of the message after the first are from its log.</summary>
internal sealed class BuildFailedException(string message) : Exception(message);
