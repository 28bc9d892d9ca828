using System.IO.Pipelines;

namespace Gantry.Http;

/// <summary>The transport of a connection, after one of its ends was wrapped.</summary>
internal sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
