namespace Gantry.Ingress.Routing;

/// <summary>How one attempt to send a request to a task has ended.</summary>
internal enum AttemptOutcome
{
    Answered,

    /// <summary>The task refused the connection, or closed it at once. It has received nothing.</summary>
    Refused,

    /// <summary>The task did not accept the connection in time. It has received nothing.</summary>
    ConnectTimedOut,

    /// <summary>The task closed an idle connection while the request was on its way. It has received nothing.</summary>
    IdleConnectionClosed,

    /// <summary>The connection failed after the task may have received the request.</summary>
    Unanswered,

    /// <summary>The task sent a response that cannot be passed on.</summary>
    InvalidResponse,

    /// <summary>The task did not answer within a timeout of the route.</summary>
    ResponseTimedOut,

    /// <summary>The client did not send all of the request, or sent too much.</summary>
    InvalidRequest,
}
