namespace Gantry.Ingress.Connections;

/// <summary>The task has received no byte of a request, so any request can be sent again.</summary>
/// <param name="wasReused">Whether the connection had served an earlier request. Servers close such connections when they are idle.</param>
internal sealed class UndeliveredRequestException(bool wasReused)
    : IOException("The task closed the connection before the request arrived.")
{
    public bool WasReused => wasReused;

    /// <returns>Null unless such an exception is among the causes.</returns>
    public static UndeliveredRequestException? FindIn(Exception? failure)
    {
        while (failure is not (null or UndeliveredRequestException))
            failure = failure.InnerException;
        return failure as UndeliveredRequestException;
    }
}
